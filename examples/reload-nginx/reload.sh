#!/bin/sh
# Starts nginx in the given directory, or reloads it. With a broken configuration, this fails and nginx keeps the old one.
set -eu
cp "$(dirname "$0")/nginx.conf" "$1"
# Under root, some builds of nginx look for a group "nobody", which Debian does not have.
[ "$(id -u)" != 0 ] || echo "user nobody $(id -gn nobody);" >> "$1/nginx.conf"
if [ -s "$1/nginx.pid" ] && kill -0 "$(cat "$1/nginx.pid")" 2>/dev/null; then
  exec nginx -e stderr -p "$1" -c nginx.conf -s reload
fi
exec nginx -e stderr -p "$1" -c nginx.conf
