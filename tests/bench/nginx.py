"""Runs nginx in a lab host, as a proxy or as a server with a fixed page and the lab's directory
at /files/."""

import os

PORT = 8080
# Use a single process, because workers would switch to a user that may not exist in the lab.
CONFIG = """
master_process off; user root; pid /tmp/nginx.pid; error_log /dev/null crit;
events {{ worker_connections 1024; }}
http {{
  access_log off; keepalive_requests 100000000; sendfile on;
  client_body_temp_path /tmp/nginx; proxy_temp_path /tmp/nginx; fastcgi_temp_path /tmp/nginx;
  uwsgi_temp_path /tmp/nginx; scgi_temp_path /tmp/nginx;
  {site}
}}
"""
SERVER = """
server {{
  listen {port};
  location / {{ return 200 "A small page.\\n"; }}
  location /robots.txt {{ return 404; }}
  location /files/ {{ alias {directory}/; }}
}}
"""
PROXY = """
upstream far {{ server {address}:{port}; keepalive 256; keepalive_requests 100000000; }}
server {{
  listen {port};
  location / {{
    proxy_pass http://far; proxy_http_version 1.1; proxy_set_header Connection "";
    proxy_buffering off; proxy_buffer_size 64k; proxy_buffers 8 64k;
  }}
}}
"""


def start(lab, host, proxy_for=None):
    """Starts nginx and waits until it listens. It stops with the lab."""
    site = PROXY.format(port=PORT, address=proxy_for) if proxy_for else SERVER.format(port=PORT, directory=lab.directory)
    path = os.path.join(lab.directory, f"nginx-{host}.conf")
    with open(path, "w", encoding="utf-8") as file:
        file.write(CONFIG.format(site=site))
    lab.on(host, "/usr/sbin/nginx", "-e", "/dev/null", "-c", path)
