// Starts the image with the Kafka module of Testcontainers for Go.  programs.py describes the input and the output.
package main

import (
	"bufio"
	"context"
	"fmt"
	"log"
	"os"

	"github.com/testcontainers/testcontainers-go/modules/kafka"
)

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func start(ctx context.Context, name string) (*kafka.KafkaContainer, error) {
	if name == "cluster-id" {
		return kafka.Run(ctx, "muir", kafka.WithClusterID("test-cluster"))
	}
	container, err := kafka.Run(ctx, "muir:8.0.0")
	return container, err
}

func main() {
	ctx, input := context.Background(), bufio.NewScanner(os.Stdin)
	for _, name := range os.Args[1:] {
		container, err := start(ctx, name)
		check(err)
		brokers, err := container.Brokers(ctx)
		check(err)
		fmt.Println(brokers[0])
		input.Scan()
		check(container.Terminate(ctx))
	}
}
