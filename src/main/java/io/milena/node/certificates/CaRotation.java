package io.milena.node.certificates;

import static io.milena.node.settings.ClusterSettings.CA_DIRECTORY;
import static io.milena.node.settings.ClusterSettings.CA_ROTATION;

import io.milena.common.files.AtomicFileWriter;
import io.milena.metadata.command.MetadataService;
import io.milena.metadata.config.RegisteredSettings;
import io.milena.metadata.image.MetadataImage;
import io.milena.node.certificates.RotationState.Step;
import io.milena.node.settings.StartupException;
import io.milena.security.CertificateAuthority;
import io.milena.security.Pem;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Replaces a node's CA in the steps of {@link Step}, which the node takes when it starts. The new
 * cluster secret and the administrator's new password are derived from the new key.
 *
 * <p>The operator gives each node the new CA. Nodes cannot send it to each other, because they
 * cannot distinguish a peer from someone who has stolen the old key.
 *
 * <p>A step is recorded first, and applied again at every start, so a crash needs no recovery.
 *
 * <pre>
 * DIR/security/rotation        this node's {@link RotationState}
 * DIR/security/rotation-nodes  that line, followed by the states that all nodes have registered
 * </pre>
 */
public final class CaRotation {

  private static final Logger LOG = LoggerFactory.getLogger(CaRotation.class);

  private static final Pattern NODE_LINE = Pattern.compile("(?m)^(\\d+)=(.*)$");

  private final NodeCertificates certificates;
  private final Path stateFile;
  private final Path nodesFile;

  public CaRotation(NodeCertificates certificates) {
    this.certificates = certificates;
    this.stateFile = certificates.file("rotation");
    this.nodesFile = certificates.file("rotation-nodes");
  }

  /** Accesses the rotation of a data directory, which need not exist or be secured. */
  public static CaRotation of(Path dataDirectory) {
    return new CaRotation(new NodeCertificates(dataDirectory));
  }

  /**
   * Returns this node's state, or empty if no rotation is in progress.
   *
   * @throws StartupException if the state cannot be read
   */
  public Optional<RotationState> state() {
    return read(stateFile)
        .map(text ->
            RotationState.parse(text)
                .orElseThrow(() ->
                    new StartupException(
                        stateFile + " is corrupt: copy it from a node that is at the same step")));
  }

  /** Returns whether a rotation is in progress, and this node is at one of the given steps. */
  public boolean isAt(Step... steps) {
    return state().map(RotationState::step).filter(List.of(steps)::contains).isPresent();
  }

  /** Returns why this node cannot take its next step yet, or empty if it can. */
  public Optional<String> obstacle() {
    return state().flatMap(this::obstacle);
  }

  private Optional<String> obstacle(RotationState own) {
    Map<Integer, String> nodes = nodes(own);
    if (nodes.isEmpty()) {
      return Optional.of("this node has not registered with step '%s'".formatted(own.step()));
    }
    List<Integer> behind = own.nodesBehind(nodes);
    return behind.isEmpty()
        ? Optional.empty()
        : Optional.of(
            "this node has not seen nodes %s reach step '%s' with the same new CA"
                .formatted(behind, own.step()));
  }

  /**
   * Takes a step, or repeats the current one. The caller must issue missing certificates next.
   *
   * @param next the new CA
   * @param hasJoined whether the data directory already belongs to a cluster
   * @throws StartupException if the step is rejected, in which case nothing has changed
   */
  void take(Step step, CertificateAuthority next, boolean hasJoined) throws IOException {
    checkKeyPair(step, next);
    RotationState wanted =
        new RotationState(step, NodeCertificates.derive(next, NodeCertificates.ID_PURPOSE));
    Optional<RotationState> current = state();
    if (current.isPresent()) {
      checkTransition(current.get(), wanted);
    } else if (step == Step.FINISH) {
      return; // The setting remains from a completed rotation.
    } else if (hasJoined) {
      checkFirstStep(step, next);
    } else if (step == Step.TRUST || !certificates.importAuthority(next)) {
      throw rejected(
          step,
          "this node has not joined the cluster. Start it with an empty data directory, the old CA"
              + " and no step, or, once all other nodes have switched, with the new CA and their"
              + " step");
    }
    AtomicFileWriter.write(stateFile, wanted.text());
    switch (step) {
      case TRUST -> certificates.addAuthority(next.certificate());
      case SWITCH -> certificates.switchAuthority(next);
      case RETIRE, FINISH -> certificates.removeOtherAuthorities();
    }
    LOG.info("This node is at step '{}' of the CA rotation", step);
  }

  /** A mismatch would otherwise appear only after the switch, which cannot be undone. */
  private static void checkKeyPair(Step step, CertificateAuthority next) {
    if (!next.isIntact()) {
      throw rejected(
          step, "ca.key and ca.pem in " + CA_DIRECTORY + " do not match. Copy both files again");
    }
  }

  private void checkFirstStep(Step step, CertificateAuthority next) throws IOException {
    if (Pem.of(certificates.authority().key()).equals(Pem.of(next.key()))) {
      throw rejected(
          step,
          "this node already uses the CA in %s. Remove the step, or create a new CA with 'bin/milena certs init --export DIR'"
              .formatted(CA_DIRECTORY));
    }
    if (step != Step.TRUST) {
      throw rejected(step, "a rotation must begin with step 'trust'");
    }
  }

  private void checkTransition(RotationState current, RotationState wanted) {
    Step step = wanted.step();
    if (!current.authorityId().equals(wanted.authorityId())) {
      throw rejected(
          step,
          CA_DIRECTORY + " does not contain the CA with which the rotation began. Provide that CA");
    }
    if (step == current.step()) {
      return;
    }
    if (step != current.step().next()) {
      throw rejected(
          step,
          "this node is at step '%s'. Repeat that step, or continue with '%s'"
              .formatted(current.step(), current.step().next()));
    }
    Optional<String> obstacle = obstacle(current);
    if (obstacle.isPresent()) {
      throw rejected(
          step,
          "%s. Start it with '%s' again, and complete that step on all nodes. Unregister a node that is permanently lost"
              .formatted(obstacle.get(), current.step()));
    }
  }

  private static StartupException rejected(Step step, String reason) {
    return StartupException.wrongConfiguration(
        "%s is '%s', but %s".formatted(CA_ROTATION, step, reason));
  }

  /**
   * Cancels the rotation of a node that is started without a step, and returns whether it had one.
   *
   * @throws StartupException if any node has switched to the new CA
   */
  boolean cancel() throws IOException {
    RotationState own = state().orElse(null);
    if (own == null) {
      return false;
    }
    if (own.step() != Step.TRUST || !own.nodesAhead(nodes(own)).isEmpty()) {
      throw StartupException.wrongConfiguration(
          "%s is not set, but the CA rotation cannot be cancelled after a node has switched: set it to '%s', and complete the rotation"
              .formatted(CA_ROTATION, own.step()));
    }
    certificates.removeOtherAuthorities();
    end();
    LOG.warn("The CA rotation is cancelled on this node, because {} is not set", CA_ROTATION);
    return true;
  }

  /** Deletes the state of a rotation that has finished or was cancelled. */
  public void end() {
    try {
      Files.deleteIfExists(nodesFile);
      Files.deleteIfExists(stateFile);
      AtomicFileWriter.syncDirectory(certificates.file(""));
    } catch (IOException failure) {
      throw new StartupException("cannot delete " + stateFile + ": " + failure, failure);
    }
  }

  /**
   * Keeps a copy of the states that the nodes register, because the next step is validated before
   * the metadata is available. This node must have registered.
   *
   * @param io the executor that writes the file
   */
  public void followNodes(MetadataService metadata, Executor io) {
    Runnable update = () -> record(metadata);
    metadata.subscribe((delta, _) -> {
      try {
        if (!delta.nodes().isEmpty()) {
          io.execute(update);
        }
      } catch (RejectedExecutionException stopping) {
        LOG.debug("Not updating {} because the node is stopping", nodesFile);
      }
    });
    update.run();
  }

  private synchronized void record(MetadataService metadata) {
    MetadataImage image = metadata.image();
    Map<Integer, String> nodes = new TreeMap<>();
    for (int id : image.members().keySet()) {
      nodes.put(
          id, RegisteredSettings.of(image, id).getOrDefault(RegisteredSettings.CA_ROTATION, ""));
    }
    record(nodes);
  }

  void record(Map<Integer, String> nodes) {
    StringBuilder text = new StringBuilder(state().orElseThrow().text()).append('\n');
    nodes.forEach((id, state) -> text.append(id).append('=').append(state).append('\n'));
    try {
      AtomicFileWriter.write(nodesFile, text.toString());
    } catch (IOException failure) {
      LOG.warn(
          "Cannot write {}, so this node may reject the next step of the CA rotation: {}",
          nodesFile,
          failure.toString());
    }
  }

  /** Returns the states that this node recorded while it was in the given state. */
  private Map<Integer, String> nodes(RotationState own) {
    return NODE_LINE
        .matcher(read(nodesFile).filter(text -> text.startsWith(own.text())).orElse(""))
        .results()
        .collect(Collectors.toMap(line -> Integer.valueOf(line.group(1)), line -> line.group(2)));
  }

  private static Optional<String> read(Path file) {
    try {
      return Files.exists(file) ? Optional.of(Files.readString(file)) : Optional.empty();
    } catch (IOException failure) {
      throw new StartupException("cannot read " + file + ": " + failure, failure);
    }
  }
}
