package iam

// NodeName returns the name inside a node's id, which is the name, a dot and a UUID.
func NodeName(nodeID string) string {
	const suffix = 1 + 36
	if len(nodeID) <= suffix {
		return nodeID
	}
	return nodeID[:len(nodeID)-suffix]
}
