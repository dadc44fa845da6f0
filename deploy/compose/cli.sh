#!/bin/sh
# Runs a keystone command in the service "cli", with the files of the current folder: see docs/start/containers.md.
#
#   deploy/compose/cli.sh cluster status
set -eu
export CLI_FOLDER="$PWD"

# Compose looks for .env, and for the files in COMPOSE_FILE, in its own working directory.
cd "$(dirname "$(realpath "$0")")/../.."

if [ -t 0 ] && [ -t 1 ]; then
	exec docker compose --progress quiet run --rm cli "$@"
fi
exec docker compose --progress quiet run --rm -T cli "$@"
