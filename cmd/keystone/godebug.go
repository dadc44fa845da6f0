// Older appliances and Windows authorities issue certificates with negative serial numbers. The setting is here because go install
// ignores it in go.mod.
//go:debug x509negativeserial=1

package main
