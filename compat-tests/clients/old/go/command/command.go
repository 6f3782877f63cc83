// Package command has what the drivers in Go share.  drivers.py describes their commands.
package command

import (
	"bufio"
	"context"
	"fmt"
	"log"
	"os"
	"os/signal"
	"strconv"
	"strings"
	"syscall"
)

var (
	Bootstrap = os.Getenv("BOOTSTRAP")
	Mechanism = os.Getenv("SASL_MECHANISM")
	User      = os.Getenv("SASL_USER")
	Password  = os.Getenv("SASL_PASSWORD")
)

type Record struct{ Key, Value []byte }

// Check ends the program if there is an error.
func Check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

// Must returns the value, or ends the program.
func Must[T any](value T, err error) T {
	Check(err)
	return value
}

// ProduceInput calls send for each line of the standard input.
func ProduceInput(send func(partition int, records []Record) error) {
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		words := strings.Fields(lines.Text())
		var records []Record
		for i := 1; i < len(words); i += 2 {
			records = append(records, Record{[]byte(words[i]), []byte(words[i+1])})
		}
		Check(send(Must(strconv.Atoi(words[0])), records))
		fmt.Println("acknowledged")
	}
}

func PrintRecord(partition int, offset int64, key, value []byte) {
	fmt.Printf("record %d %d %s %s\n", partition, offset, key, value)
}

// UntilTerminated returns a context that SIGTERM cancels.
func UntilTerminated() context.Context {
	running, _ := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	return running
}
