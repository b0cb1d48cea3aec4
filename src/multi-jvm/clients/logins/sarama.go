// Sarama authenticates and produces. For the arguments and the exit status: see SaslClientsIT.
package main

import (
	"crypto/tls"
	"crypto/x509"
	"log"
	"os"

	"github.com/Shopify/sarama"
	"github.com/xdg-go/scram"
)

type token string

func (t token) Token() (*sarama.AccessToken, error) {
	return &sarama.AccessToken{Token: string(t)}, nil
}

// Sarama requires the application to implement SCRAM.
type conversation struct {
	hash scram.HashGeneratorFcn
	*scram.ClientConversation
}

func (c *conversation) Begin(user, password, actingAs string) error {
	client, err := c.hash.NewClient(user, password, actingAs)
	if err == nil {
		c.ClientConversation = client.NewConversation()
	}
	return err
}

func produce(secret string) error {
	bootstrap, trusted, mechanism, user := os.Args[1], os.Args[2], os.Args[3], os.Args[4]
	authority, err := os.ReadFile(trusted)
	if err != nil {
		return err
	}
	config := sarama.NewConfig()
	config.Version = sarama.V2_1_0_0
	config.Metadata.Retry.Max = 0
	config.Producer.Return.Successes = true
	config.Net.TLS.Enable, config.Net.TLS.Config = true, &tls.Config{RootCAs: x509.NewCertPool()}
	config.Net.TLS.Config.RootCAs.AppendCertsFromPEM(authority)
	hashes := map[string]scram.HashGeneratorFcn{"SCRAM-SHA-256": scram.SHA256, "SCRAM-SHA-512": scram.SHA512}
	sasl := &config.Net.SASL
	sasl.Enable, sasl.Mechanism = true, sarama.SASLMechanism(mechanism)
	sasl.User, sasl.Password, sasl.TokenProvider = user, secret, token(secret)
	sasl.SCRAMClientGeneratorFunc = func() sarama.SCRAMClient { return &conversation{hash: hashes[mechanism]} }
	producer, err := sarama.NewSyncProducer([]string{bootstrap}, config)
	if err != nil {
		return err
	}
	defer producer.Close()
	_, _, err = producer.SendMessage(&sarama.ProducerMessage{Topic: "sasl", Value: sarama.StringEncoder("of Go")})
	return err
}

func main() {
	sarama.Logger = log.Default()
	if err := produce(os.Args[5]); err != nil {
		log.Fatal(err)
	}
	if produce(os.Args[6]) == nil {
		log.Fatal("a wrong secret was taken")
	}
}
