// Package accessreport answers an auditor: who can use an application, who has a scope, a role or a group, and which
// API keys exist. It needs only a state and a time, so a node and a backup give the same report. Every decision comes
// from package access, which also decides about real tokens.
package accessreport
