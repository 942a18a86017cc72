package main

import (
	"fmt"
	"log"

	"github.com/tikv/client-go/v2/config"
	"github.com/tikv/client-go/v2/rawkv"
)

type rawDriver struct{ client *rawkv.Client }

func connectRaw(addresses []string, security config.Security) (driver, error) {
	client, err := rawkv.NewClient(ctx, addresses, security)
	if err != nil {
		return nil, err
	}
	return rawDriver{client.SetAtomicForCAS(true)}, nil
}

func (d rawDriver) run(command string, words [][]byte) ([]string, error) {
	switch command {
	case "get":
		value, err := d.client.Get(ctx, words[0])
		return []string{word(value)}, err
	case "put":
		return nil, d.client.Put(ctx, words[0], words[1])
	case "delete":
		return nil, d.client.Delete(ctx, words[0])
	case "batch-get":
		values, err := d.client.BatchGet(ctx, words)
		return pairs(words, values, err)
	case "batch-put":
		var keys, values [][]byte
		for i := 0; i < len(words); i += 2 {
			keys, values = append(keys, words[i]), append(values, words[i+1])
		}
		return nil, d.client.BatchPut(ctx, keys, values)
	case "batch-delete":
		return nil, d.client.BatchDelete(ctx, words)
	case "delete-range":
		return nil, d.client.DeleteRange(ctx, words[0], words[1])
	case "scan":
		return pairs(d.client.Scan(ctx, words[0], words[1], number(words[2])))
	case "scan-reverse":
		return pairs(d.client.ReverseScan(ctx, words[1], words[0], number(words[2])))
	case "scan-keys":
		keys, values, err := d.client.Scan(ctx, words[0], words[1], number(words[2]), rawkv.ScanKeyOnly())
		var answer []string
		for i, key := range keys {
			answer = append(answer, string(key)+string(values[i])) // The value must be empty.
		}
		return answer, err
	case "swap":
		previous, swapped, err := d.client.CompareAndSwap(ctx, words[0], words[1], words[2])
		return []string{fmt.Sprint(swapped), word(previous)}, err
	case "put-ttl":
		return nil, d.client.PutWithTTL(ctx, words[0], words[1], uint64(number(words[2])))
	case "ttl":
		seconds, err := d.client.GetKeyTTL(ctx, words[0])
		if seconds == nil {
			return []string{none}, err
		}
		return []string{fmt.Sprint(*seconds)}, err
	case "checksum":
		sum, err := d.client.Checksum(ctx, words[0], words[1])
		return []string{fmt.Sprint(sum.Crc64Xor), fmt.Sprint(sum.TotalKvs), fmt.Sprint(sum.TotalBytes)}, err
	}
	log.Fatalf("unknown command %s", command)
	return nil, nil
}

// pairs returns each key that has a value, followed by this value.
func pairs(keys, values [][]byte, err error) ([]string, error) {
	var answer []string
	for i, value := range values {
		if value != nil {
			answer = append(answer, string(keys[i]), string(value))
		}
	}
	return answer, err
}
