#!/usr/bin/env python3
"""Substitutes the project's web address into a metainfo file.

usage: metainfo.py TEMPLATE OUTPUT [ADDRESS]

AppStream requires URLs for the homepage and the screenshots. Without ADDRESS, both are
omitted."""

import re
import sys

ADDRESSED = re.compile(r" *<(url|screenshots)\b(?:(?!</\1>).)*@web@.*?</\1>\n", re.DOTALL)


def main():
    template, output, *address = sys.argv[1:]
    with open(template, encoding="utf-8") as file:
        text = file.read()
    if address and address[0]:
        text = text.replace("@web@", address[0].rstrip("/"))
    else:
        text = ADDRESSED.sub("", text)
    with open(output, "w", encoding="utf-8") as file:
        file.write(text)


if __name__ == "__main__":
    main()
