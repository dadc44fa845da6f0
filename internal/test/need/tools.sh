#!/bin/sh
# tools.sh: prints the folder of the tools that install.sh unpacks. Raise its number when you change the version or the packages of a tool.
echo "$("$(dirname "$0")/cache.sh")/tools-1"
