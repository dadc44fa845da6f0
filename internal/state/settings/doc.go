// Package settings defines the cluster-wide settings: their names, their formats and their fields in [iam.Settings].
//
// The command line reads a node's configuration with it, and the API changes the cluster's. What differs from node to
// node, such as addresses and files, has no place here, and neither has a secret.
package settings
