"""Compares sums and products on various numbers of ranks with Python's integer arithmetic."""

import math
import random
import re
import unittest

from mpi_task import TaskCase

MASK = (1 << 64) - 1


def mix(word):
    word = ((word ^ (word >> 30)) * 0xBF58476D1CE4E5B9) & MASK
    word = ((word ^ (word >> 27)) * 0x94D049BB133111EB) & MASK
    return word ^ (word >> 31)


def generated(seed, n):
    """The reference implementation of --generate. Its sequence must never change."""
    words = (mix((mix(seed) + (i + 1) * 0x9E3779B97F4A7C15) & MASK) for i in range(n))
    return [word - (1 << 64) if word >> 63 else word for word in words]


def mixed_integers(n):
    """Returns integers of 1 to 120 digits, mostly short, plus one very long one."""
    source = random.Random(7)
    integers = []
    for _ in range(n):
        n_digits = source.choice((1, 3, 18, 19, 19, 20, 38, 39, 120))
        integers.append(source.randrange(1, 10**n_digits) * source.choice((1, -1)))
    integers.append(-(10**30000) + 1)
    return integers


def as_text(integers):
    """Formats the integers with varied white space, signs and leading zeros."""
    source = random.Random(8)
    pieces = []
    for integer in integers:
        text = str(integer)
        if integer > 0:
            text = source.choice(("", "", "+", "000")) + text
        pieces.append(text + source.choice((" ", "\n", "\r\n", "\t", "\n\n")))
    return "".join(pieces)


class Results(TaskCase):
    def check(self, integers, text, ranks, product=None):
        """Pass `product` as text, if known, to skip Python's slow computation of it."""
        self.write("numbers.txt", text)
        total = f"{sum(integers)}\n"
        product = f"{product or math.prod(integers)}\n"
        for n_ranks in ranks:
            with self.subTest(n_ranks=n_ranks):
                self.succeed(n_ranks, "taskadd", "numbers.txt")
                self.assertEqual(self.read("sum.txt"), total)
                self.succeed(n_ranks, "taskmult", "numbers.txt")
                self.assertEqual(self.read("product.txt"), product)

    def test_integers_of_every_size(self):
        integers = mixed_integers(2500)
        self.check(integers, as_text(integers), (1, 2, 3, 5))

    def test_byte_order_mark(self):
        self.check([7, 6], "\ufeff7\r\n6\r\n", (2,))

    def test_standard_input(self):
        for options in ([], ["-"]):
            done = self.run_task(2, "taskadd", *options, text="1 2 3\n")
            self.assertIn("added 3 integers", done.stdout)
            self.assertEqual(self.read("sum.txt"), "6\n")

    def test_more_ranks_than_integers(self):
        self.check([-7, 6], "-7 6", (6,))
        self.check([5], "+5", (4,))

    def test_zero(self):
        self.check([0], "-0", (1, 3))
        integers = generated(3, 2000) + [0] + generated(4, 2000)
        self.check(integers, "\n".join(map(str, integers)), (2,))

    def test_cancelling_to_zero(self):
        integers = generated(5, 1000)
        integers += [-integer for integer in integers]
        self.check(integers, "\n".join(map(str, integers)), (3,))

    def test_product_is_a_power_of_ten(self):
        """Most groups of digits are zero."""
        self.check([10**50] * 3000, f"{10**50}\n" * 3000, (1, 2, 3, 4), "1" + "0" * 150_000)

    def test_product_is_all_nines(self):
        """10^(2^18) - 1 = 9 * 11 * 101 * 10001 * ..."""
        integers = [9] + [10 ** (2**i) + 1 for i in range(18)]
        self.check(integers, " ".join(map(str, integers)), (2, 3), "9" * 2**18)

    def test_negative_product_of_zeros_and_nines(self):
        """Groups of digits start and end within runs of either digit."""
        nines, one = 10**30_000 - 1, 10**70_000 + 1
        product = "-" + "9" * 30_000 + "0" * 40_000 + "9" * 30_000
        self.check([-nines, one], f"{-nines} {one}", (1, 2, 6, 7), product)

    def test_output_and_input_options(self):
        self.write("in", "1 2 3")
        self.succeed(2, "taskadd", "--input", "in", "--output", "out")
        self.assertEqual(self.read("out"), "6\n")
        self.assertEqual(self.files(), ["in", "out"])


class Generated(TaskCase):
    def test_same_on_any_number_of_ranks(self):
        integers = generated(42, 3000)
        options = ("--generate", "3000", "--seed", "42")
        for n_ranks in (1, 2, 7):
            with self.subTest(n_ranks=n_ranks):
                self.succeed(n_ranks, "taskadd", *options, "--write-input", "numbers.txt")
                self.assertEqual(self.read("sum.txt"), f"{sum(integers)}\n")
                self.assertEqual(self.read("numbers.txt").split(), list(map(str, integers)))
        self.succeed(3, "taskmult", *options)
        self.assertEqual(self.read("product.txt"), f"{math.prod(integers)}\n")

    def test_default_is_a_million(self):
        self.succeed(2, "taskadd", "--write-input", "numbers.txt")
        integers = list(map(int, self.read("numbers.txt").split()))
        self.assertEqual(len(integers), 1_000_000)
        self.assertEqual(integers[:5], generated(20, 5))
        self.assertEqual(self.read("sum.txt"), f"{sum(integers)}\n")


class Protocol(TaskCase):
    def check(self, program, verb, output, n_digits):
        text = self.succeed(3, program, "--generate", "6000", "--seed", "1")
        *progress, answer, summary, human = text.splitlines()
        fractions = [float(re.fullmatch(r"@infinity progress ([0-9.]+) \S.*", line)[1])
                     for line in progress]
        self.assertGreater(len(fractions), 0)
        self.assertEqual(fractions, sorted(fractions))
        self.assertLessEqual(fractions[-1], 1)
        value = self.read(output).strip()
        label = f"{output[:-4].capitalize()} of 6,000 random integers"
        if n_digits > 63:
            value = f"{value[:6 + value.startswith('-')]}…{value[-6:]}"
            label += f" ({n_digits:,} digits)"
        self.assertEqual(answer, f"@infinity answer {value} {label}")
        said = re.fullmatch(r"@infinity summary (.*)", summary)[1]
        self.assertRegex(said, rf"{verb} 6000 random integers on 3 ranks in [0-9.]+ s: "
                               rf"{n_digits} digits in {output}")
        self.assertEqual(human, f"{program}: {said}")

    def test_long_phases_report_progress(self):
        for program, phase, at_least in (("taskadd", "generating integers", 9),
                                         ("taskmult", "multiplying on each rank", 3)):
            text = self.succeed(1, program, "--generate", "100000")
            fractions = re.findall(rf"@infinity progress (\S+) {phase}", text)
            self.assertGreaterEqual(len(set(fractions)), at_least, text)

    def test_taskadd(self):
        self.check("taskadd", "added", "sum.txt", len(str(abs(sum(generated(1, 6000))))))

    def test_answer_that_fits_is_complete(self):
        self.assertIn(f"@infinity answer {math.prod(generated(1, 3))} ",
                      self.succeed(1, "taskmult", "--generate", "3", "--seed", "1"))

    def test_taskmult(self):
        self.check("taskmult", "multiplied", "product.txt",
                   len(str(abs(math.prod(generated(1, 6000))))))


if __name__ == "__main__":
    unittest.main()
