package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"math/rand"
	"slices"
	"strconv"
	"sync"
	"time"

	tikverr "github.com/tikv/client-go/v2/error"
	"github.com/tikv/client-go/v2/kv"
	"github.com/tikv/client-go/v2/txnkv"
	"github.com/tikv/client-go/v2/txnkv/transaction"
)

// A bank has accounts whose sum is always 0.
type bank struct {
	client   *txnkv.Client
	kind     string // optimistic, pessimistic or fair
	accounts [][]byte
}

// contend lets clients move money between the accounts. A transfer is repeated until it commits, and
// its latency includes all attempts. Those that end after the time count only for the latencies.
func contend(client *txnkv.Client, kind string, clients, accounts, seconds int) ([]string, error) {
	b := bank{client: client, kind: kind}
	for i := range accounts {
		b.accounts = append(b.accounts, fmt.Appendf(nil, "%s/%06d", kind, i))
	}
	end := time.Now().Add(time.Duration(seconds) * time.Second)
	commits, times, failures := make([]int, clients), make([][]float64, clients), make([]error, clients)
	var group sync.WaitGroup
	for i := range clients {
		group.Go(func() {
			random := rand.New(rand.NewSource(int64(i)))
			for failures[i] == nil {
				begin, first := time.Now(), random.Intn(accounts)
				chosen := []int{first, (first + 1 + random.Intn(accounts-1)) % accounts}
				slices.Sort(chosen) // Locks in a fixed order cause no deadlock.
				keys := [][]byte{b.accounts[chosen[0]], b.accounts[chosen[1]]}
				failures[i] = untilNoConflict(func() error { return b.transfer(keys) })
				times[i] = append(times[i], time.Since(begin).Seconds()*1000)
				if time.Now().After(end) {
					return
				}
				commits[i]++
			}
		})
	}
	group.Wait()
	if err := errors.Join(append(failures, b.checkSum())...); err != nil {
		return nil, err
	}
	all := slices.Concat(times...)
	slices.Sort(all)
	text, err := json.Marshal(map[string]any{
		"ops_per_second": float64(len(all)-clients) / float64(seconds),
		"p50_ms":         all[len(all)/2],
		"slowest_ms":     all[len(all)-1],
		"commits_min":    slices.Min(commits),
		"commits_max":    slices.Max(commits),
	})
	return []string{string(text)}, err
}

func untilNoConflict(attempt func() error) error {
	for deadline := time.Now().Add(time.Minute); ; {
		if err := attempt(); !tikverr.IsErrWriteConflict(err) || time.Now().After(deadline) {
			return err
		}
	}
}

func (b bank) transfer(keys [][]byte) error {
	txn, err := b.client.Begin()
	if err != nil {
		return err
	}
	txn.SetPessimistic(b.kind != "optimistic")
	values, err := b.read(txn, keys)
	for i, amount := range []int{-1, 1} {
		balance := strconv.Itoa(balanceOf(values[string(keys[i])]) + amount)
		err = errors.Join(err, txn.Set(keys[i], []byte(balance)))
	}
	if err != nil {
		return errors.Join(err, txn.Rollback())
	}
	return txn.Commit(ctx)
}

func (b bank) read(txn *transaction.KVTxn, keys [][]byte) (map[string]kv.ValueEntry, error) {
	values := map[string]kv.ValueEntry{}
	switch b.kind {
	case "optimistic":
		return txn.BatchGet(ctx, keys)
	case "pessimistic":
		return values, untilNoConflict(func() error { return b.lock(txn, values, keys...) })
	}
	for _, key := range keys { // client-go asks for a fair lock only if it locks a single key.
		txn.StartAggressiveLocking()
		err := b.lock(txn, values, key)
		txn.DoneAggressiveLocking(ctx)
		if err != nil {
			return nil, err
		}
	}
	return values, nil
}

// lock locks the keys, and adds their newest values to `values`.
func (b bank) lock(txn *transaction.KVTxn, values map[string]kv.ValueEntry, keys ...[]byte) error {
	now, err := b.client.GetTimestamp(ctx)
	if err != nil {
		return err
	}
	locking := kv.NewLockCtx(now, kv.LockAlwaysWait, time.Now())
	locking.InitReturnValues(len(keys))
	if err := txn.LockKeys(ctx, locking, keys...); err != nil {
		return err
	}
	for key, returned := range locking.Values {
		values[key] = kv.ValueEntry{Value: returned.Value}
	}
	return nil
}

func (b bank) checkSum() error {
	txn, err := b.client.Begin()
	if err != nil {
		return err
	}
	values, err := txn.BatchGet(ctx, b.accounts)
	sum := 0
	for _, value := range values {
		sum += balanceOf(value)
	}
	if sum != 0 {
		return fmt.Errorf("the sum of the accounts is %d instead of 0", sum)
	}
	return err
}

func balanceOf(entry kv.ValueEntry) int {
	if len(entry.Value) == 0 {
		return 0
	}
	return number(entry.Value)
}
