#!/bin/sh
# Starts nginx in the given directory, or reloads it. With a broken configuration, this fails and nginx keeps the old one.
set -eu
cp "$(dirname "$0")/nginx.conf" "$1"
if [ -s "$1/nginx.pid" ] && kill -0 "$(cat "$1/nginx.pid")" 2>/dev/null; then
  exec nginx -e stderr -p "$1" -c nginx.conf -s reload
fi
exec nginx -e stderr -p "$1" -c nginx.conf
