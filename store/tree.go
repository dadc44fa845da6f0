package store

import "github.com/tidwall/btree"

// tree is a B-tree in memory. It is an interface so that importing packages don't compile the tree again; see deploy/DESIGN.md.
type tree[T any] interface {
	Get(like T) (T, bool)
	Set(item T) (old T, replaced bool)
	Len() int
	Scan(each func(T) bool)
	// clone is cheap, because both trees share each node until one of them changes it.
	clone() tree[T]
}

type libraryTree[T any] struct{ *btree.BTreeG[T] }

func (t libraryTree[T]) clone() tree[T] { return libraryTree[T]{t.Copy()} }
