#!/bin/sh
# cache.sh: prints the folder in which all checkouts keep the tools and the programs of earlier releases. It is safe to delete.
echo "${XDG_CACHE_HOME:-$HOME/.cache}/keystone-tests"
