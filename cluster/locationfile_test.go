//go:build clusters

package cluster

import (
	"bytes"
	"reflect"
	"testing"
)

func TestNoChangedBitOfTheClusterFileIsBelieved(t *testing.T) {
	want, data, err := encodeLocation(location{
		Format:    placeFormat,
		ClusterID: "the-cluster",
		NodeID:    "a.1",
		Name:      "a",
		Joined:    true,
		NoVote:    true,
		Initial:   []server{{"a.1", "10.0.0.7:7400"}},
		Members:   []Member{{"b", "10.0.0.8:7400", true}},
		Healing:   &healing{Attempts: 1},
	})
	if got, failed := decodeLocation(data); err != nil || failed != nil || !reflect.DeepEqual(got, want) {
		t.Fatalf("the intact file is read as %+v: %v, %v", got, err, failed)
	}

	for bit := range 8 * len(data) {
		changed := bytes.Clone(data)
		changed[bit/8] ^= 1 << (bit % 8)
		got, err := decodeLocation(changed)
		if got.Checksum = want.Checksum; err == nil && !reflect.DeepEqual(got, want) {
			t.Errorf("this is accepted: %s", changed)
		}
	}
}
