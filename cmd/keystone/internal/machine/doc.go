// Package machine fits a node into the machine that it runs on: its network addresses, keepalived, chrony and systemd.
package machine
