// This program runs go-ycsb's core workload with its TiKV driver. go-ycsb's own main function would
// link the drivers of all other databases. ../README.md describes the commands.
//
// Usage: driver raw|txn ADDRESS [PROPERTY=VALUE...]
package main

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"log"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/magiconair/properties"
	_ "github.com/pingcap/go-ycsb/db/tikv"
	"github.com/pingcap/go-ycsb/pkg/client"
	"github.com/pingcap/go-ycsb/pkg/measurement"
	_ "github.com/pingcap/go-ycsb/pkg/workload"
	"github.com/pingcap/go-ycsb/pkg/ycsb"
	tikverr "github.com/tikv/client-go/v2/error"
)

// A result describes one run. The latencies are those of the operations that have succeeded.
type result struct {
	Succeeded  int     `json:"succeeded"`
	Conflicts  int     `json:"conflicts"`
	Errors     int     `json:"errors"`
	FirstError string  `json:"first_error"`
	Inserts    int     `json:"inserts"` // Includes those that have failed.
	Seconds    float64 `json:"seconds"`
	P50        float64 `json:"p50_ms"`
	P99        float64 `json:"p99_ms"`
}

// timed measures the operations of a workload. A read-modify-write counts as one operation.
type timed struct {
	ycsb.Workload
	mutex     sync.Mutex
	result    result
	latencies []time.Duration
}

func (t *timed) DoInsert(ctx context.Context, db ycsb.DB) error {
	return t.measure(ctx, db, t.Workload.DoInsert)
}

func (t *timed) DoTransaction(ctx context.Context, db ycsb.DB) error {
	return t.measure(ctx, db, t.Workload.DoTransaction)
}

func (t *timed) measure(ctx context.Context, db ycsb.DB, operation func(context.Context, ycsb.DB) error) error {
	begin := time.Now()
	err := operation(context.WithoutCancel(ctx), db) // The end of the run must not interrupt it.
	latency := time.Since(begin)
	t.mutex.Lock()
	defer t.mutex.Unlock()
	switch {
	case err == nil:
		t.latencies = append(t.latencies, latency)
	case tikverr.IsErrWriteConflict(err):
		t.result.Conflicts++
	default:
		if t.result.Errors++; t.result.Errors == 1 {
			t.result.FirstError = err.Error()
		}
	}
	return err
}

// run runs the core workload until it has done all operations, or until maxexecutiontime has passed.
func run(db *checked, settings *properties.Properties) result {
	measurement.InitMeasure(settings)
	core, err := ycsb.GetWorkloadCreator("core").Create(settings)
	if err != nil {
		log.Fatal(err)
	}
	workload := &timed{Workload: core}
	limit := time.Duration(settings.GetFloat64("maxexecutiontime", 86400) * float64(time.Second))
	begin := time.Now()
	ctx, cancel := context.WithTimeout(context.Background(), limit)
	defer cancel()
	client.NewClient(settings, workload, db).Run(ctx)

	found, latencies := workload.result, workload.latencies
	found.Seconds = time.Since(begin).Seconds()
	found.Inserts = int(db.inserts.Swap(0))
	if found.Succeeded = len(latencies); found.Succeeded > 0 {
		slices.Sort(latencies)
		found.P50 = latencies[len(latencies)/2].Seconds() * 1000
		found.P99 = latencies[len(latencies)*99/100].Seconds() * 1000
	}
	return found
}

func parse(words ...string) *properties.Properties {
	return properties.MustLoadString(strings.Join(words, "\n"))
}

func main() {
	common := parse(append(os.Args[3:], "tikv.type="+os.Args[1], "tikv.pd="+os.Args[2])...)
	tikv, err := ycsb.GetDBCreator("tikv").Create(common)
	if err != nil {
		log.Fatal(err)
	}
	db := &checked{DB: tikv, enabled: common.GetBool("dataintegrity", false)}
	fmt.Println("ok")
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		switch words := strings.Fields(lines.Text()); words[0] {
		case "run":
			settings := parse(words[1:]...)
			settings.Merge(common)
			answer, _ := json.Marshal(run(db, settings))
			fmt.Printf("ok %s\n", answer)
		case "read-all":
			if rows, err := db.readAll(); err != nil {
				fmt.Printf("error %q\n", err.Error())
			} else {
				fmt.Println("ok", rows)
			}
		default:
			log.Fatalf("unknown command %s", words[0])
		}
	}
}
