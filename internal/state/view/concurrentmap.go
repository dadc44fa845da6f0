package view

import "github.com/puzpuzpuz/xsync/v4"

// concurrentMap is an xsync.Map. It is an interface so that importing packages don't compile the map again; see deploy/DESIGN.md.
type concurrentMap[K comparable, V any] interface {
	Load(key K) (V, bool)
	Store(key K, value V)
	Delete(key K)
	Range(each func(K, V) bool)
	Size() int
	Clear()
}

func newConcurrentMap[K comparable, V any]() concurrentMap[K, V] { return xsync.NewMap[K, V]() }
