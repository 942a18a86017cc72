// This program lets ./tinykv clients call client-go. ../README.md describes its commands.
//
// Usage: driver raw|txn ADDRESS [FOLDER_WITH_CERTIFICATES]
package main

import (
	"bufio"
	"context"
	"fmt"
	"log"
	"os"
	"strconv"
	"strings"

	"github.com/tikv/client-go/v2/config"
)

// The word none stands for a missing value or for the open end of a range.
const none = "-"

var ctx = context.Background()

// A driver runs one command, and returns the words of its answer.
type driver interface {
	run(command string, words [][]byte) ([]string, error)
}

func main() {
	client, err := connect(os.Args[1], []string{os.Args[2]}, os.Args[3:])
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println("ok")
	lines := bufio.NewScanner(os.Stdin)
	lines.Buffer(nil, 16<<20)
	for lines.Scan() {
		fields := strings.Split(lines.Text(), " ")
		words := make([][]byte, len(fields)-1)
		for i, field := range fields[1:] {
			if field != none {
				words[i] = []byte(field)
			}
		}
		if answer, err := client.run(fields[0], words); err != nil {
			fmt.Printf("error %q\n", err.Error())
		} else {
			fmt.Println(strings.Join(append([]string{"ok"}, answer...), " "))
		}
	}
}

func connect(mode string, addresses, certificates []string) (driver, error) {
	var security config.Security
	for _, folder := range certificates {
		security = config.NewSecurity(folder+"/ca.crt", folder+"/writer.crt", folder+"/writer.key", nil)
	}
	if mode == "raw" {
		return connectRaw(addresses, security)
	}
	return connectTxn(addresses, security)
}

func word(value []byte) string {
	if value == nil {
		return none
	}
	return string(value)
}

func number(word []byte) int {
	value, err := strconv.Atoi(string(word))
	if err != nil {
		log.Fatal(err)
	}
	return value
}
