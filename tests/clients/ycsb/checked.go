package main

import (
	"context"
	"log"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/pingcap/go-ycsb/pkg/prop"
	"github.com/pingcap/go-ycsb/pkg/ycsb"
)

type row = map[string][]byte

// checked ends the program if a read or a scan misses a row whose insert was acknowledged.
//
// With the property dataintegrity, go-ycsb derives each value from its key and checks the values
// that it reads. But it accepts missing rows, and does not look at the results of scans.
type checked struct {
	ycsb.DB
	enabled bool
	inserts atomic.Int64
	mutex   sync.Mutex
	keys    []string // The sorted keys of the acknowledged inserts.
}

func (c *checked) Insert(ctx context.Context, table, key string, values row) error {
	c.inserts.Add(1)
	err := c.DB.Insert(ctx, table, key, values)
	if err == nil && c.enabled {
		c.mutex.Lock()
		defer c.mutex.Unlock()
		if place, found := slices.BinarySearch(c.keys, key); !found {
			c.keys = slices.Insert(c.keys, place, key)
		}
	}
	return err
}

func (c *checked) Read(ctx context.Context, table, key string, fields []string) (row, error) {
	exists := slices.Contains(c.keysFrom(key, 1), key)
	values, err := c.DB.Read(ctx, table, key, fields)
	if err == nil && exists && (len(values) != int(prop.FieldCountDefault) || keyOf(values) != key) {
		log.Fatalf("a read of the acknowledged row %s returned %q", key, values)
	}
	return values, err
}

func (c *checked) Scan(ctx context.Context, table, start string, limit int, fields []string) ([]row, error) {
	expected := c.keysFrom(start, limit)
	rows, err := c.DB.Scan(ctx, table, start, limit, fields)
	if err != nil || !c.enabled {
		return rows, err
	}
	var keys []string
	for i, values := range rows {
		keys = append(keys, keyOf(values))
		if i >= limit || keys[i] < start || (i > 0 && keys[i] <= keys[i-1]) {
			log.Fatalf("a scan of %d rows from %s returned %q", limit, start, keys)
		}
	}
	for _, key := range expected {
		// Rows that were inserted meanwhile may have pushed a key beyond the limit.
		isBeyond := len(keys) == limit && key > keys[limit-1]
		if _, found := slices.BinarySearch(keys, key); !found && !isBeyond {
			log.Fatalf("a scan of %d rows from %s missed the acknowledged row %s", limit, start, key)
		}
	}
	return rows, nil
}

// readAll checks all acknowledged rows with scans. It returns their number.
func (c *checked) readAll() (int, error) {
	const page = 500
	for i := 0; i < len(c.keys); i += page {
		if _, err := c.Scan(context.Background(), prop.TableNameDefault, c.keys[i], 2*page, nil); err != nil {
			return 0, err
		}
	}
	return len(c.keys), nil
}

// keysFrom returns the first acknowledged keys that are not below start.
func (c *checked) keysFrom(start string, limit int) []string {
	c.mutex.Lock()
	defer c.mutex.Unlock()
	place, _ := slices.BinarySearch(c.keys, start)
	return slices.Clone(c.keys[place:min(place+limit, len(c.keys))])
}

// keyOf returns the key of a row. With dataintegrity, each value begins with the key and a colon.
func keyOf(values row) string {
	for _, value := range values {
		key, _, _ := strings.Cut(string(value), ":")
		return key
	}
	return ""
}
