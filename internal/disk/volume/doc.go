// Package volume tells which file system a folder is on.
package volume
