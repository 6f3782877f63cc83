// A host of members that use franz-go, with the classic protocol or KIP-848.  See ../../../groups/member_hosts.py.
package main

import (
	"bufio"
	"context"
	"fmt"
	"log"
	"maps"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

const (
	pollTime   = 200 * time.Millisecond
	commitTime = 10 * time.Second
)

var bootstrap, topic = strings.Split(os.Args[1], ","), os.Args[3]
var history = must(os.OpenFile(os.Args[2], os.O_WRONLY|os.O_APPEND, 0))
var session, heartbeat = must(time.ParseDuration(os.Args[4] + "ms")), must(time.ParseDuration(os.Args[5] + "ms"))

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

type member struct {
	name, group string
	mutex       sync.Mutex
	uncommitted map[int32]*kgo.Record // The last processed record of each partition.
}

func (m *member) note(event string, numbers ...any) {
	must(history.WriteString(fmt.Sprintln(append([]any{event, m.group, m.name}, numbers...)...)))
}

func (m *member) changed(event string) func(context.Context, *kgo.Client, map[string][]int32) {
	return func(_ context.Context, _ *kgo.Client, topics map[string][]int32) {
		m.mutex.Lock()
		defer m.mutex.Unlock()
		var partitions []any
		for _, partition := range topics[topic] {
			delete(m.uncommitted, partition)
			partitions = append(partitions, partition)
		}
		m.note(event, partitions...)
	}
}

func (m *member) run(ctx context.Context, protocol string) {
	options := []kgo.Opt{kgo.SeedBrokers(bootstrap...), kgo.ClientID(m.name), kgo.ConsumerGroup(m.group),
		kgo.ConsumeTopics(topic), kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()), kgo.DisableAutoCommit(),
		kgo.BlockRebalanceOnPoll(), kgo.SessionTimeout(session), kgo.HeartbeatInterval(heartbeat),
		kgo.FetchMaxWait(500 * time.Millisecond), kgo.MetadataMinAge(250 * time.Millisecond),
		// With KIP-848, a member without partitions keeps dialling a dead coordinator until it refreshes its metadata.
		kgo.MetadataMaxAge(2 * heartbeat),
		kgo.OnPartitionsAssigned(m.changed("assigned")), kgo.OnPartitionsRevoked(m.changed("revoked")),
		kgo.OnPartitionsLost(m.changed("lost"))}
	switch protocol {
	case "classic":
		options = append(options, kgo.Balancers(kgo.RangeBalancer()))
	case "consumer":
		options = append(options, kgo.ServerSideBalancer())
	}
	client := must(kgo.NewClient(options...))
	for ctx.Err() == nil {
		polling, cancel := context.WithTimeout(ctx, pollTime)
		m.process(client, client.PollFetches(polling))
		cancel()
		client.AllowRebalance()
	}
	client.Close()
	m.note("left")
}

func (m *member) process(client *kgo.Client, fetches kgo.Fetches) {
	m.mutex.Lock()
	defer m.mutex.Unlock()
	fetches.EachRecord(func(record *kgo.Record) {
		m.note("processed", record.Partition, record.Offset, string(record.Value))
		m.uncommitted[record.Partition] = record
	})
	if len(m.uncommitted) == 0 {
		return
	}
	committing, cancel := context.WithTimeout(context.Background(), commitTime)
	defer cancel()
	if err := client.CommitRecords(committing, slices.Collect(maps.Values(m.uncommitted))...); err != nil {
		log.Println(m.name, err) // A rebalance or a failover.  The next round tries again.
		return
	}
	for partition, record := range m.uncommitted {
		m.note("committed", partition, record.Offset+1)
	}
	clear(m.uncommitted)
}

func main() {
	leave := map[string]context.CancelFunc{}
	for input := bufio.NewScanner(os.Stdin); input.Scan(); {
		words := strings.Fields(input.Text())
		if words[0] == "leave" {
			leave[words[1]]()
			continue
		}
		ctx, cancel := context.WithCancel(context.Background())
		leave[words[1]] = cancel
		go (&member{name: words[1], group: words[2], uncommitted: map[int32]*kgo.Record{}}).run(ctx, words[3])
	}
}
