/**
 * Tests the Helm chart with a real Kubernetes API server. The pods run in Linux namespaces instead
 * of containers. {@code mvn verify -Pkubernetes} runs these tests.
 */
package io.milena.kubernetes;
