package node

// giveToOwner does nothing: files inherit the rights of their folder.
func giveToOwner(string) {}
