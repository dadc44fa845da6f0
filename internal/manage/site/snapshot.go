package site

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/run/wait"
	"github.com/keystone-auth/keystone/store"
)

// snapshot is the content of a site's feed, from one read of the state.
type snapshot struct {
	site   iam.Site
	head   iam.FeedHead // without its times
	source iam.FeedSource
	// headChanged is the log index at which the head last changed, apart from its mark and its list.
	headChanged uint64
	list        chunkList
	people      []iam.PackedIDs // of each chunk
	configured  iam.PackedIDs   // the IDs that its roles, groups and clients have in this cluster
	selecting   idSet
	made        time.Time // when all of it was last read
	suspended   int       // the number of suspended people at that time

	// These are for patch.
	configuration digest   // of all rows that are not people
	keepers       []iam.ID // as in selection
	room          int      // at least so many more people may be selected
}

// concerns tells whether a change may have altered the snapshot.
func (s *snapshot) concerns(e journalEntry) bool {
	return s.isConfiguredBy(e.subject) || s.hasPerson(e.subject) || s.selecting.hasAny(e.roles) || s.selecting.hasAny(e.groups)
}

func (s *snapshot) isConfiguredBy(id iam.ID) bool {
	return id == s.site.ID || id == s.site.Profile || s.configured.Has(id)
}

func (s *snapshot) hasPerson(id iam.ID) bool { return s.people[chunkOf(id, len(s.people))].Has(id) }

// unrecorded lists the rows and password hashes of a snapshot that were never sent to its site.
type unrecorded struct{ rows, hashes []iam.ID }

// unrecordedOf drops the IDs that were sent before.
func unrecordedOf(r *store.Reader, site iam.ID, rows, hashes []iam.ID) unrecorded {
	sent := sentTo(r, site)
	return unrecorded{
		rows:   slices.DeleteFunc(rows, func(id iam.ID) bool { return sent(id).Rows.Has(id) }),
		hashes: slices.DeleteFunc(hashes, func(id iam.ID) bool { return sent(id).Hashes.Has(id) }),
	}
}

// personRows are the people among a selection's candidates who are sent.
type personRows struct {
	rows        []Row
	ids, hashes []iam.ID // of all, and of those with a password hash
	suspended   int
}

func (s *selection) readPeople() (people personRows) {
	s.eachPerson(func(id iam.ID, u *iam.FedUser) {
		person := s.r.SitePerson(id)
		people.ids = append(people.ids, id)
		people.rows = append(people.rows, Row{
			Kind:   iam.FedKindUser,
			ID:     id,
			Body:   store.Encode(u),
			Needs:  needsOf(iam.FeedChange{User: u}),
			Reset:  person.Reset,
			Joined: person.Joined,
		})

		if u.Suspended {
			people.suspended++
		}
		if u.PasswordHash != "" {
			people.hashes = append(people.hashes, id)
		}
	}, func(iam.User) {})
	return people
}

// readConfiguration returns the rows that are not people, and their digest.
func (s *selection) readConfiguration() (rows []Row, sum digest) {
	for _, c := range s.configuration() {
		rows = append(rows, rowOf(c))
	}
	return rows, sha256.Sum256(store.Encode(rows))
}

// readSnapshot returns a site's snapshot and its compressed chunks. Chunks that are in known are not compressed again.
func readSnapshot(r *store.Reader, site iam.Site, known map[digest][]byte) (_ *snapshot, chunks map[digest][]byte, unsent unrecorded, err error) {
	sel, err := newSelection(r, site)
	if err != nil {
		return nil, nil, unsent, err
	}

	people := sel.readPeople()
	configuration, sum := sel.readConfiguration()
	divider := newChunker(len(configuration) + len(people.rows))
	if err := divider.addAll(configuration, people.rows); err != nil {
		return nil, nil, unsent, err
	}

	s := &snapshot{
		site:          site,
		people:        divider.people,
		configured:    iam.PackIDs(slices.Concat(sel.roles.sorted(), sel.groups.sorted(), site.Clients)),
		selecting:     sel.selecting,
		made:          time.Now(),
		suspended:     people.suspended,
		configuration: sum,
		keepers:       sel.keepers,
		room:          iam.MaxSitePeople - len(sel.candidates),
	}

	s.list, chunks = divider.finish(known)
	s.describe(r, len(people.ids))
	return s, chunks, unrecordedOf(r, site.ID, append(people.ids, s.configured.List()...), people.hashes), nil
}

func rowOf(c iam.FeedChange) Row {
	bodies := map[iam.FedKind]any{
		iam.FedKindScope:  c.Scope,
		iam.FedKindRole:   c.Role,
		iam.FedKindGroup:  c.Group,
		iam.FedKindClient: c.Client,
	}

	row := Row{Kind: c.Kind, ID: c.ID, Body: store.Encode(bodies[c.Kind]), Needs: needsOf(c)}
	if isAPI(c) {
		row.Body, row.API = nil, row.Body
	}
	return row
}

func (s *snapshot) describe(r *store.Reader, people int) {
	settings := access.SettingsForOthers(r).WithSecurity(s.site.Settings)
	epoch, _ := r.Epoch()
	s.source, _ = r.FeedSource()
	s.headChanged = max(s.site.Version, settings.Version, s.source.Version)
	s.head = iam.FeedHead{
		Site:             s.site.ID,
		Name:             s.site.Name,
		Mark:             iam.FeedMark{Epoch: epoch.Number, Index: r.Index()},
		List:             s.list.digest(),
		People:           people,
		Retired:          s.site.Retired(),
		CenterURL:        settings.Provider(),
		Recipient:        s.source.Recipient,
		Restores:         s.source.Restores,
		Passwords:        settings.Passwords,
		PasskeyDomain:    settings.PasskeyDomain(),
		DisabledAccounts: r.SiteStatus(s.site.ID).DisabledAccounts,
		Security:         settings.Security(),
		Posix:            settings.Posix,
		RecordsLapses:    true,
	}
	if _, hasOwnValue := s.site.Settings["KEYSTONE_PERSONAL_API_KEYS"]; !hasOwnValue {
		s.head.PersonalKeysLapsed = r.RuleMarks(iam.ID{}).APIKeys
	}
	if epoch.Suspends {
		s.head.KeysFrom = max(1, epoch.APIKeysFrom())
	}
}

// sentTo returns a function that finds the record of what was sent to a site. The record is stored in parts, by the
// ending of the ID. The function returns the part for an ID, and reads each part only once.
func sentTo(r *store.Reader, site iam.ID) func(iam.ID) iam.SentRows {
	parts := map[uint8]iam.SentRows{}
	return func(id iam.ID) iam.SentRows {
		part, read := parts[id.Ending()]
		if !read {
			part = r.SentRows(site, id.Ending())
			parts[id.Ending()] = part
		}
		return part
	}
}

// makeSnapshot reads a site's feed, and records in the cluster who is in it before any of it can leave this node.
func (c *Center) makeSnapshot(ctx context.Context, id iam.ID, known map[digest][]byte) (s *snapshot, chunks map[digest][]byte, err error) {
	var unsent unrecorded
	var keys []*fsm.NoteSentKeys

	if err := c.reading.Acquire(ctx); err != nil {
		return nil, nil, err
	}

	err = c.State.Read(func(r *store.Reader) (err error) {
		if err := ctx.Err(); err != nil { // the wait may have been long
			return err
		}

		site, exists := r.Site(id)
		if !exists {
			return fsm.NoSite()
		}
		if err := fsm.CheckFed(r, site); err != nil && !site.Retired() {
			return err
		}

		keys = unrecordedKeys(r, site)
		s, chunks, unsent, err = readSnapshot(r, site, known)
		return err
	})

	c.reading.Release()

	if err != nil || s.site.Retired() {
		return s, chunks, err
	}

	for _, cmd := range keys {
		if _, err := c.State.Propose(ctx, fsm.Origin{Actor: iam.ActorSystem}, cmd); err != nil {
			return nil, nil, err
		}
	}
	return s, chunks, c.recordSent(ctx, s.site, unsent)
}

// recordSent records in the cluster that rows and password hashes may reach a site.
func (c *Center) recordSent(ctx context.Context, site iam.Site, unsent unrecorded) error {
	byEnding := func(a, b iam.ID) int { return cmp.Compare(a.Ending(), b.Ending()) } // so that each command writes few rows
	slices.SortFunc(unsent.rows, byEnding)
	slices.SortFunc(unsent.hashes, byEnding)

	for len(unsent.rows)+len(unsent.hashes) > 0 {
		rows, hashes := min(len(unsent.rows), fsm.MaxSentIDs/2), min(len(unsent.hashes), fsm.MaxSentIDs/2)
		cmd := &fsm.RecordFeed{
			Site:      site.ID,
			IfVersion: site.Version,
			Rows:      iam.PackIDs(unsent.rows[:rows]),
			Hashes:    iam.PackIDs(unsent.hashes[:hashes]),
		}
		if _, err := c.State.Propose(ctx, fsm.Origin{Actor: iam.ActorSystem}, cmd); err != nil {
			return err
		}

		unsent = unrecorded{unsent.rows[rows:], unsent.hashes[hashes:]}
	}
	return nil
}

const (
	// snapshotLifetime bounds how long a site misses what the journal leaves out, such as a hash that a sign-in has strengthened.
	snapshotLifetime = time.Hour
	// maxKeptChunks bounds the bytes of all chunks that a node keeps. Dropped chunks are made again when a site needs
	// them.
	maxKeptChunks = 64 << 20
)

// linkedSite is a node's state for a site that polls it for feeds.
type linkedSite struct {
	updating wait.Lock // held while the snapshot is checked or replaced
	current  *snapshot
	checked  uint64 // the journal position up to which the snapshot is known to be current

	// linkedSites.mu guards these fields.
	chunks  map[digest][]byte
	bytes   int
	used    time.Time
	endPoll context.CancelFunc
}

// linkedSites holds all sites that poll this node. The zero value is ready to use.
type linkedSites struct {
	mu    sync.Mutex
	sites map[iam.ID]*linkedSite
	bytes int
}

func (l *linkedSites) get(id iam.ID) *linkedSite {
	l.mu.Lock()
	defer l.mu.Unlock()

	if l.sites[id] == nil {
		if l.sites == nil {
			l.sites = map[iam.ID]*linkedSite{}
		}
		l.sites[id] = new(linkedSite)
	}

	l.sites[id].used = time.Now()
	return l.sites[id]
}

func (l *linkedSites) chunksOf(s *linkedSite) map[digest][]byte {
	l.mu.Lock()
	defer l.mu.Unlock()
	return s.chunks
}

// keepChunks stores a site's chunks. To make room, it drops the chunks of the sites that have not asked for the longest
// time.
func (l *linkedSites) keepChunks(s *linkedSite, chunks map[digest][]byte) {
	l.mu.Lock()
	defer l.mu.Unlock()

	l.bytes -= s.bytes
	s.chunks, s.bytes = chunks, 0
	for _, chunk := range chunks {
		s.bytes += len(chunk)
	}

	if l.bytes += s.bytes; l.bytes <= maxKeptChunks {
		return
	}

	for _, old := range slices.SortedFunc(maps.Values(l.sites), func(a, b *linkedSite) int { return a.used.Compare(b.used) }) {
		if old != s && l.bytes > maxKeptChunks/2 {
			l.bytes -= old.bytes
			old.chunks, old.bytes = nil, 0
		}
	}
}

// currentSnapshot returns a snapshot that reflects everything which this node had applied when it was called. Afterward, the node
// keeps those of the wanted chunks that the snapshot lists.
func (c *Center) currentSnapshot(ctx context.Context, id iam.ID, wanted chunkList) (*snapshot, error) {
	linked := c.linked.get(id)
	if err := linked.updating.Acquire(ctx); err != nil {
		return nil, err
	}
	defer linked.updating.Release()

	if s := linked.current; s != nil && time.Since(s.made) < snapshotLifetime {
		if err := c.patchSnapshot(ctx, linked, wanted); !errors.Is(err, errNeedsRebuild) {
			return linked.current, err
		}
	}

	place := c.journal.begin(c.Applied())
	s, chunks, err := c.makeSnapshot(ctx, id, c.linked.chunksOf(linked))
	if err != nil {
		linked.current = nil
		return nil, err
	}

	linked.current, linked.checked = s, place
	c.linked.keepChunks(linked, chunks)
	return s, nil
}
