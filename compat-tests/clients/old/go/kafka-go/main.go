// The commands of drivers.py, for the Conn of kafka-go.  Its Reader uses that too.
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"time"

	"github.com/segmentio/kafka-go"
	"github.com/segmentio/kafka-go/sasl/plain"
	"github.com/segmentio/kafka-go/sasl/scram"

	. "muir/old/command"
)

var codecs = map[string]kafka.Compression{"gzip": kafka.Gzip, "snappy": kafka.Snappy, "lz4": kafka.Lz4}

func main() {
	switch command, topic := os.Args[1], os.Args[2]; command {
	case "produce":
		produce(topic, codecs[os.Args[3]].Codec())
	case "consume":
		consume(topic, os.Args[3])
	default:
		administer(Must(newDialer().Dial("tcp", Bootstrap)), command, topic)
	}
}

func newDialer() *kafka.Dialer {
	dialer := &kafka.Dialer{Timeout: time.Minute}
	switch Mechanism {
	case "PLAIN":
		dialer.SASLMechanism = plain.Mechanism{Username: User, Password: Password}
	case "SCRAM-SHA-256":
		dialer.SASLMechanism = Must(scram.Mechanism(scram.SHA256, User, Password))
	}
	return dialer
}

func produce(topic string, codec kafka.CompressionCodec) {
	ProduceInput(func(partition int, records []Record) error {
		connection := Must(newDialer().DialLeader(context.Background(), "tcp", Bootstrap, topic, partition))
		defer connection.Close()
		var messages []kafka.Message
		for _, record := range records {
			messages = append(messages, kafka.Message{Key: record.Key, Value: record.Value})
		}
		_, err := connection.WriteCompressedMessages(codec, messages...)
		return err
	})
}

func consume(topic, group string) {
	reader := kafka.NewReader(kafka.ReaderConfig{Brokers: []string{Bootstrap}, Dialer: newDialer(), Topic: topic, GroupID: group,
		MaxWait: time.Second, CommitInterval: 200 * time.Millisecond, ErrorLogger: log.Default()})
	for running := UntilTerminated(); ; {
		message, err := reader.ReadMessage(running)
		if running.Err() != nil {
			break
		}
		Check(err)
		PrintRecord(message.Partition, message.Offset, message.Key, message.Value)
	}
	Check(reader.Close())
}

func administer(connection *kafka.Conn, command, topic string) {
	switch command {
	case "create-topic":
		Check(connection.CreateTopics(kafka.TopicConfig{Topic: topic, NumPartitions: 2, ReplicationFactor: 1,
			ConfigEntries: []kafka.ConfigEntry{{ConfigName: "retention.ms", ConfigValue: "3600000"}}}))
	case "list-topics":
		for _, partition := range Must(connection.ReadPartitions()) {
			fmt.Println("topic", partition.Topic)
		}
	case "delete-topic":
		Check(connection.DeleteTopics(topic))
	default:
		log.Fatal("unknown command: ", command)
	}
}
