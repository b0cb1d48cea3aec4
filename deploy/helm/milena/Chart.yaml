apiVersion: v2
name: milena
description: A Milena cluster, an event-streaming platform that speaks the Kafka protocol
type: application
version: 0.6.0
appVersion: 0.6.0
kubeVersion: ">=1.26.0-0"
