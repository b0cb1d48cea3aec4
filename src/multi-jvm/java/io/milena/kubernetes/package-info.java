/**
 * Tests the Helm chart and the container image on a Kubernetes cluster of one machine, which the
 * scripts in src/multi-jvm/kubernetes start. {@code mvn verify -Pkubernetes} runs these tests.
 */
package io.milena.kubernetes;
