// The commands of drivers.py, for sarama.  go.mod pins release 1.38, and sarama-1.26.mod the older one.
package main

import (
	"fmt"
	"log"
	"os"
	"time"

	"github.com/Shopify/sarama"
	"github.com/xdg-go/scram"

	. "muir/old/command"
)

var codecs = map[string]sarama.CompressionCodec{
	"none": sarama.CompressionNone, "gzip": sarama.CompressionGZIP, "snappy": sarama.CompressionSnappy, "lz4": sarama.CompressionLZ4}

func main() {
	sarama.Logger = log.Default()
	switch command, topic := os.Args[1], os.Args[2]; command {
	case "produce":
		produce(topic, codecs[os.Args[3]])
	case "consume":
		consume(topic, os.Args[3])
	default:
		administer(Must(sarama.NewClusterAdmin([]string{Bootstrap}, newConfig(sarama.V1_0_0_0))), command, topic)
	}
}

// newConfig keeps the default Version of the release, unless it is below the one that the caller needs.
func newConfig(needed sarama.KafkaVersion) *sarama.Config {
	config := sarama.NewConfig()
	if !config.Version.IsAtLeast(needed) {
		config.Version = needed
	}
	if Mechanism != "" {
		sasl := &config.Net.SASL
		sasl.Enable, sasl.Mechanism, sasl.User, sasl.Password = true, sarama.SASLMechanism(Mechanism), User, Password
		sasl.SCRAMClientGeneratorFunc = func() sarama.SCRAMClient { return &scramClient{} }
	}
	return config
}

type scramClient struct{ *scram.ClientConversation }

func (c *scramClient) Begin(user, password, authorizationID string) error {
	hash := map[string]scram.HashGeneratorFcn{"SCRAM-SHA-256": scram.SHA256, "SCRAM-SHA-512": scram.SHA512}[Mechanism]
	c.ClientConversation = Must(hash.NewClient(user, password, authorizationID)).NewConversation()
	return nil
}

func produce(topic string, codec sarama.CompressionCodec) {
	needed := sarama.MinVersion
	if codec == sarama.CompressionLZ4 || Mechanism != "" {
		needed = sarama.V0_10_0_0
	}
	config := newConfig(needed)
	config.Producer.Compression, config.Producer.Partitioner = codec, sarama.NewManualPartitioner
	config.Producer.RequiredAcks, config.Producer.Return.Successes = sarama.WaitForAll, true
	config.Producer.Retry.Max, config.Producer.Flush.Frequency = 100, 20*time.Millisecond
	producer := Must(sarama.NewSyncProducer([]string{Bootstrap}, config))
	ProduceInput(func(partition int, records []Record) error {
		var messages []*sarama.ProducerMessage
		for _, record := range records {
			messages = append(messages, &sarama.ProducerMessage{
				Topic: topic, Partition: int32(partition), Key: sarama.ByteEncoder(record.Key), Value: sarama.ByteEncoder(record.Value)})
		}
		return producer.SendMessages(messages)
	})
	Check(producer.Close())
}

type printer struct{}

func (printer) Setup(sarama.ConsumerGroupSession) error   { return nil }
func (printer) Cleanup(sarama.ConsumerGroupSession) error { return nil }

func (printer) ConsumeClaim(session sarama.ConsumerGroupSession, claim sarama.ConsumerGroupClaim) error {
	for message := range claim.Messages() {
		PrintRecord(int(message.Partition), message.Offset, message.Key, message.Value)
		session.MarkMessage(message, "")
	}
	return nil
}

func consume(topic, groupID string) {
	config := newConfig(sarama.V0_10_2_0)
	config.Consumer.Offsets.Initial, config.Consumer.Offsets.AutoCommit.Interval = sarama.OffsetOldest, 200*time.Millisecond
	group := Must(sarama.NewConsumerGroup([]string{Bootstrap}, groupID, config))
	for running := UntilTerminated(); running.Err() == nil; {
		if err := group.Consume(running, []string{topic}, printer{}); err != nil {
			log.Print(err)
			time.Sleep(config.Consumer.Retry.Backoff)
		}
	}
	Check(group.Close())
}

func administer(admin sarama.ClusterAdmin, command, topic string) {
	retention, principal := "3600000", "User:bob"
	filter := sarama.AclFilter{ResourceType: sarama.AclResourceTopic, ResourceName: &topic,
		Operation: sarama.AclOperationAny, PermissionType: sarama.AclPermissionAny}
	switch command {
	case "create-topic":
		Check(admin.CreateTopic(topic, &sarama.TopicDetail{
			NumPartitions: 2, ReplicationFactor: 1, ConfigEntries: map[string]*string{"retention.ms": &retention}}, false))
	case "list-topics":
		for name := range Must(admin.ListTopics()) {
			fmt.Println("topic", name)
		}
	case "describe-config":
		for _, entry := range Must(admin.DescribeConfig(sarama.ConfigResource{Type: sarama.TopicResource, Name: topic})) {
			if !entry.Default {
				fmt.Println("config", entry.Name, entry.Value)
			}
		}
	case "create-acl":
		Check(admin.CreateACL(sarama.Resource{ResourceType: sarama.AclResourceTopic, ResourceName: topic},
			sarama.Acl{Principal: principal, Host: "*", Operation: sarama.AclOperationRead, PermissionType: sarama.AclPermissionAllow}))
	case "list-acls":
		for _, resource := range Must(admin.ListAcls(filter)) {
			for _, acl := range resource.Acls {
				fmt.Println("acl", resource.ResourceName, acl.Principal)
			}
		}
	case "delete-acl":
		for _, acl := range Must(admin.DeleteACL(filter, false)) {
			fmt.Println("acl", acl.ResourceName, acl.Principal)
		}
	case "delete-topic":
		Check(admin.DeleteTopic(topic))
	default:
		log.Fatal("unknown command: ", command)
	}
}
