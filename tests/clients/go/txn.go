package main

import (
	"errors"
	"fmt"
	"log"

	"github.com/tikv/client-go/v2/config"
	tikverr "github.com/tikv/client-go/v2/error"
	"github.com/tikv/client-go/v2/kv"
	"github.com/tikv/client-go/v2/tikv"
	"github.com/tikv/client-go/v2/txnkv"
	"github.com/tikv/client-go/v2/txnkv/transaction"
)

type txnDriver struct {
	client     *txnkv.Client
	txn        *transaction.KVTxn
	isOnePhase bool
	isAsync    bool
	committer  transaction.CommitterProbe // Runs the phases of a commit one by one.
}

func connectTxn(addresses []string, security config.Security) (driver, error) {
	config.UpdateGlobal(func(settings *config.Config) { settings.Security = security })
	client, err := txnkv.NewClient(addresses)
	return &txnDriver{client: client}, err
}

func (d *txnDriver) run(command string, words [][]byte) ([]string, error) {
	switch command {
	case "begin", "begin-one-phase", "begin-async", "begin-pessimistic":
		return nil, d.begin(command)
	case "get":
		entry, err := d.txn.Get(ctx, words[0])
		if tikverr.IsErrNotFound(err) {
			return []string{none}, nil
		}
		return []string{string(entry.Value)}, err
	case "batch-get":
		entries, err := d.txn.BatchGet(ctx, words)
		var answer []string
		for key, entry := range entries {
			answer = append(answer, key, string(entry.Value))
		}
		return answer, err
	case "scan":
		iterator, err := d.txn.Iter(words[0], words[1])
		return collect(iterator, err, number(words[2]))
	case "scan-reverse":
		iterator, err := d.txn.IterReverse(words[1], words[0])
		return collect(iterator, err, number(words[2]))
	case "put":
		return nil, d.txn.Set(words[0], words[1])
	case "insert":
		return nil, d.txn.GetMemBuffer().SetWithFlags(words[0], words[1], kv.SetPresumeKeyNotExists)
	case "delete":
		return nil, d.txn.Delete(words[0])
	case "lock":
		return nil, d.txn.LockKeysWithWaitTime(ctx, kv.LockNoWait, words...)
	case "commit":
		return nil, d.commit()
	case "rollback":
		return nil, d.txn.Rollback()
	case "prewrite":
		return nil, d.prewrite(words[0], uint64(number(words[1])))
	case "heartbeat":
		ttl, _, err := transaction.SendTxnHeartBeat(tikv.NewBackoffer(ctx, 20000), d.client.KVStore,
			d.committer.GetPrimaryKey(), d.txn.StartTS(), uint64(number(words[0])))
		return []string{fmt.Sprint(ttl)}, err
	case "commit-primary":
		return nil, d.commitPrimary()
	}
	log.Fatalf("unknown command %s", command)
	return nil, nil
}

func (d *txnDriver) begin(command string) error {
	txn, err := d.client.Begin()
	if err != nil {
		return err
	}
	d.isOnePhase = command == "begin-one-phase"
	txn.SetEnable1PC(d.isOnePhase)
	d.isAsync = command == "begin-async"
	txn.SetEnableAsyncCommit(d.isAsync)
	txn.SetPessimistic(command == "begin-pessimistic")
	d.txn = txn
	return nil
}

func (d *txnDriver) commit() error {
	err := d.txn.Commit(ctx)
	if tikverr.IsErrKeyExist(err) {
		return fmt.Errorf("already exists: %w", err) // The error itself names only the key.
	}
	if err == nil && d.isOnePhase && !(transaction.TxnProbe{KVTxn: d.txn}).GetCommitter().IsOnePC() {
		return errors.New("the commit has needed two phases")
	}
	if err == nil && d.isAsync && !(transaction.TxnProbe{KVTxn: d.txn}).IsAsyncCommit() {
		return errors.New("the store has declined async commit")
	}
	return err
}

func (d *txnDriver) prewrite(primary []byte, ttlMilliseconds uint64) (err error) {
	if d.committer, err = (transaction.TxnProbe{KVTxn: d.txn}).NewCommitter(1); err != nil {
		return err
	}
	d.committer.SetPrimaryKey(primary)
	d.committer.SetLockTTL(ttlMilliseconds)
	if d.isAsync {
		d.committer.SetUseAsyncCommit()
	}
	return d.committer.PrewriteAllMutations(ctx)
}

// commitPrimary commits only the primary key. The other keys keep their locks.
func (d *txnDriver) commitPrimary() error {
	timestamp, err := d.client.GetTimestamp(ctx)
	if err != nil {
		return err
	}
	d.committer.SetCommitTS(timestamp)
	return d.committer.CommitMutations(ctx)
}

func collect(iterator tikv.Iterator, err error, limit int) ([]string, error) {
	if err != nil {
		return nil, err
	}
	defer iterator.Close()
	var answer []string
	for ; err == nil && iterator.Valid() && len(answer) < 2*limit; err = iterator.Next() {
		answer = append(answer, string(iterator.Key()), string(iterator.Value()))
	}
	return answer, err
}
