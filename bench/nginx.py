"""nginx on a host of a lab: a fixed text at every path, and the lab's directory below /files/."""

import os

PORT = 8080
# One process: workers would become a user that a lab's host may not have.
CONFIG = """
master_process off; user root; pid /tmp/nginx.pid; error_log /dev/null crit;
events {{ worker_connections 1024; }}
http {{
  access_log off; keepalive_requests 100000000; sendfile on;
  client_body_temp_path /tmp/nginx; proxy_temp_path /tmp/nginx; fastcgi_temp_path /tmp/nginx;
  uwsgi_temp_path /tmp/nginx; scgi_temp_path /tmp/nginx;
  server {{
    listen {port};
    location / {{ return 200 "A small page.\\n"; }}
    location /robots.txt {{ return 404; }}
    location /files/ {{ alias {directory}/; }}
  }}
}}
"""


def start(lab, host):
    """Returns once it listens. It ends with the lab."""
    path = os.path.join(lab.directory, "nginx.conf")
    with open(path, "w", encoding="utf-8") as file:
        file.write(CONFIG.format(port=PORT, directory=lab.directory))
    lab.on(host, "/usr/sbin/nginx", "-e", "/dev/null", "-c", path)
