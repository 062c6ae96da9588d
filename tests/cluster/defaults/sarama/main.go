// Sarama's clients with their default settings, with the command line of librdkafka_client.py.
package main

import (
	"bufio"
	"context"
	"fmt"
	"log"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/IBM/sarama"
)

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

// Each line of the input is PARTITION TIMESTAMP VALUE. Prints the values that were acknowledged.
func produce(servers []string, topic string) {
	config := sarama.NewConfig()
	config.Producer.Return.Successes = true // which a SyncProducer requires
	config.Producer.Partitioner = sarama.NewManualPartitioner
	producer, err := sarama.NewSyncProducer(servers, config)
	check(err)
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		fields := strings.Fields(lines.Text())
		partition, err := strconv.Atoi(fields[0])
		check(err)
		timestampMs, err := strconv.ParseInt(fields[1], 10, 64)
		check(err)
		_, _, err = producer.SendMessage(&sarama.ProducerMessage{
			Topic:     topic,
			Partition: int32(partition),
			Timestamp: time.UnixMilli(timestampMs),
			Value:     sarama.StringEncoder(fields[2]),
		})
		if err != nil {
			log.Print(err)
			break
		}
		fmt.Println(fields[2])
	}
	check(producer.Close())
}

type printer struct{}

func (printer) Setup(sarama.ConsumerGroupSession) error   { return nil }
func (printer) Cleanup(sarama.ConsumerGroupSession) error { return nil }
func (printer) ConsumeClaim(session sarama.ConsumerGroupSession, claim sarama.ConsumerGroupClaim) error {
	for message := range claim.Messages() {
		fmt.Println("read", string(message.Value))
		session.MarkMessage(message, "")
	}
	return nil
}

func consume(servers []string, topic string, group string) {
	config := sarama.NewConfig()
	config.Metadata.RefreshFrequency = 20 * time.Second
	consumer, err := sarama.NewConsumerGroup(servers, group, config)
	check(err)
	for {
		if err := consumer.Consume(context.Background(), []string{topic}, printer{}); err != nil {
			log.Print(err)
			time.Sleep(time.Second)
		}
	}
}

func main() {
	servers := strings.Split(os.Args[2], ",")
	if os.Args[1] == "produce" {
		produce(servers, os.Args[3])
	} else {
		consume(servers, os.Args[3], os.Args[4])
	}
}
