// Registers, evolves, writes and reads three formats with franz-go.  The argument is a broker.
// Its Serde leaves the encoding of a payload to the caller, so the payloads are given as bytes.
package main

import (
	"context"
	"errors"
	"log"
	"os"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sr"
)

type format struct {
	topic    string
	kind     sr.SchemaType
	schemas  [3]string // The last one is incompatible.
	payloads [2]string
	index    []int
}

const avro, json = `{"type":"record","name":"R","fields":[{"name":"a","type":`, `{"additionalProperties":false,"properties":{"a":`
const proto = `syntax = "proto3"; message R { `

var formats = []format{
	{"Avro", sr.TypeAvro, [3]string{avro + `"string"}]}`, avro + `"string"},{"name":"b","type":"int","default":0}]}`, avro + `"int"}]}`},
		[2]string{"\x06one", "\x06two\x04"}, nil},
	{"Json", sr.TypeJSON, [3]string{json + `{}}}`, json + `{},"b":{}}}`, json + `{"type":"integer"}}}`},
		[2]string{`{"a":"one"}`, `{"a":"two","b":2}`}, nil},
	{"Protobuf", sr.TypeProtobuf, [3]string{proto + "string a = 1; }", proto + "string a = 1; int32 b = 2; }", proto + "int32 a = 1; }"},
		[2]string{"\n\x03one", "\n\x03two\x10\x02"}, []int{0}},
}

func must[T any](value T, err error) T {
	if err != nil {
		log.Panic(err)
	}
	return value
}

func main() {
	ctx, header := context.Background(), new(sr.ConfluentHeader)
	registry := must(sr.NewClient(sr.URLs("http://" + os.Args[1])))
	for _, one := range formats {
		client, subject := must(kgo.NewClient(kgo.SeedBrokers(os.Args[1]), kgo.ConsumeTopics(one.topic))), one.topic+"-value"
		must(0, registry.SetCompatibility(ctx, sr.SetCompatibility{Level: sr.CompatBackwardTransitive}, subject)[0].Err)
		for i, payload := range one.payloads {
			created := must(registry.CreateSchema(ctx, subject, sr.Schema{Schema: one.schemas[i], Type: one.kind}))
			value := append(must(header.AppendEncode(nil, created.ID, one.index)), payload...)
			must(client.ProduceSync(ctx, &kgo.Record{Topic: one.topic, Value: value}).First())
			id, _, err := header.DecodeID(client.PollFetches(ctx).Records()[0].Value)
			found := must(registry.LookupSchema(ctx, subject, must(registry.SchemaByID(ctx, must(id, err)))))
			if found.Version != i+1 || found.Type != one.kind {
				log.Panic(found)
			}
		}
		var rejection *sr.ResponseError
		_, err := registry.CreateSchema(ctx, subject, sr.Schema{Schema: one.schemas[2], Type: one.kind})
		if !errors.As(err, &rejection) || rejection.StatusCode != 409 || len(must(registry.Schemas(ctx, subject))) != 2 {
			log.Panic(err)
		}
		must(registry.DeleteSubject(ctx, subject, sr.SoftDelete))
		client.Close()
	}
}
