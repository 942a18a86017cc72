// This program asks Porcupine whether the reads and writes of a history are linearizable.
// ./tinykv check-history builds and runs it:
//
//	porcupine HISTORY SECONDS DRAWING
//
// docs/reference/histories.md describes the history. Each key is a register, which is null at
// first.
// The program checks one key after the other, for at most SECONDS in total. If a key is wrong, it
// draws the operations of this key in the web page DRAWING.
//
// The exit status is that of adya: 0 for yes, 1 for no, 2 if there is no decision, 3 for an error.
package main

import (
	"bufio"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"sort"
	"time"

	"github.com/anishathalye/porcupine"
)

const (
	yes = iota
	no
	undecided
	failed
)

// event is one line of a history.
type event struct {
	Process int
	Type    string
	F       string
	Value   json.RawMessage
}

// access is a read or a write of one key. Its texts are JSON.
type access struct {
	isWrite    bool
	key, value string
}

var register = porcupine.Model{
	Init: func() any { return "null" },
	Step: func(state, input, _ any) (bool, any) {
		step := input.(access)
		return step.isWrite || step.value == state, step.value
	},
	DescribeOperation: func(input, _ any) string {
		step := input.(access)
		if step.isWrite {
			return "write " + step.value
		}
		return "read " + step.value
	},
}

// history collects operations. The number of a line serves as its time.
type history struct {
	running map[int]porcupine.Operation // by process
	unknown []porcupine.Operation
	byKey   map[string][]porcupine.Operation
}

func (h *history) keep(operation porcupine.Operation, end int64) {
	operation.Return = end
	key := operation.Input.(access).key
	h.byKey[key] = append(h.byKey[key], operation)
}

func (h *history) add(e event, line int64) error {
	var pair []json.RawMessage
	if json.Unmarshal(e.Value, &pair) != nil || len(pair) != 2 {
		return fmt.Errorf("the value of a %s must be [key, value]", e.F)
	}
	step := access{e.F == "write", string(pair[0]), string(pair[1])}
	operation, isRunning := h.running[e.Process]
	if isRunning == (e.Type == "invoke") {
		return fmt.Errorf("the calls and outcomes of process %d must alternate", e.Process)
	}
	delete(h.running, e.Process)
	switch e.Type {
	case "invoke":
		h.running[e.Process] = porcupine.Operation{ClientId: e.Process, Input: step, Call: line}
	case "ok":
		operation.Input = step
		h.keep(operation, line)
	case "info":
		h.unknown = append(h.unknown, operation)
	}
	return nil
}

// read returns the operations of each key. It leaves out failed ones, and reads without an answer.
func read(file io.Reader) (map[string][]porcupine.Operation, error) {
	h := history{running: map[int]porcupine.Operation{}, byKey: map[string][]porcupine.Operation{}}
	decoder := json.NewDecoder(bufio.NewReader(file))
	line := int64(1)
	for ; decoder.More(); line++ {
		var e event
		err := decoder.Decode(&e)
		if err == nil && (e.F == "read" || e.F == "write") {
			err = h.add(e, line)
		}
		if err != nil {
			return nil, fmt.Errorf("line %d: %w", line, err)
		}
	}
	for _, operation := range h.running {
		h.unknown = append(h.unknown, operation)
	}
	// A write without an answer may take effect at any time. After the last line means never.
	for _, operation := range h.unknown {
		if operation.Input.(access).isWrite {
			h.keep(operation, line)
		}
	}
	return h.byKey, nil
}

// draw writes a web page with the operations of one key, and the longest valid orders.
func draw(operations []porcupine.Operation, limit time.Duration, drawing string) {
	rows := map[int]int{} // Porcupine wants clients without gaps in their numbers.
	for i, operation := range operations {
		if _, ok := rows[operation.ClientId]; !ok {
			rows[operation.ClientId] = len(rows)
		}
		operations[i].ClientId = rows[operation.ClientId]
	}
	_, info := porcupine.CheckOperationsVerbose(register, operations, limit)
	if err := porcupine.VisualizePath(register, info, drawing); err != nil {
		fmt.Println("cannot draw them:", err)
		return
	}
	fmt.Printf("they are drawn in %s; open it in a browser\n", drawing)
}

func check(byKey map[string][]porcupine.Operation, limit time.Duration, drawing string) int {
	var keys []string
	for key := range byKey {
		keys = append(keys, key)
	}
	sort.Strings(keys)
	if len(keys) == 0 {
		fmt.Println("no operation has succeeded")
		return undecided
	}
	verdict, deadline := yes, time.Now().Add(limit)
	for i, key := range keys {
		// A difficult key may use half of the remaining time, so that the others are checked too.
		share := time.Until(deadline)
		if i+1 < len(keys) {
			share /= 2
		}
		result := porcupine.Unknown
		if share > 0 {
			result = porcupine.CheckOperationsTimeout(register, byKey[key], share)
		}
		if result == porcupine.Illegal {
			fmt.Printf("no order explains the %d operations of key %s\n", len(byKey[key]), key)
			draw(byKey[key], limit, drawing)
			return no
		}
		if result == porcupine.Unknown {
			fmt.Printf("the search for key %s has reached the time limit\n", key)
			verdict = undecided
		}
	}
	return verdict
}

func run(words []string) (int, error) {
	if len(words) != 3 {
		return failed, fmt.Errorf("usage: porcupine HISTORY SECONDS DRAWING")
	}
	limit, err := time.ParseDuration(words[1] + "s")
	if err != nil {
		return failed, err
	}
	file, err := os.Open(words[0])
	if err != nil {
		return failed, err
	}
	defer file.Close()
	byKey, err := read(file)
	if err != nil {
		return failed, err
	}
	return check(byKey, limit, words[2]), nil
}

func main() {
	status, err := run(os.Args[1:])
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
	}
	os.Exit(status)
}
