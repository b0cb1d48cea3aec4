package io.milena.tier.store;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DirectoryStoreTest {

  @Test
  void recursiveListingSplitsALargeDirectoryIntoPages(@TempDir Path root) throws Exception {
    List<String> names = new ArrayList<>(List.of("a/1", "c/1", "d"));
    for (int i = 0; i < DirectoryStore.PAGE_NAMES + 5; i++) {
      names.add("b/" + i);
    }
    for (String directory : List.of("a", "b", "c")) {
      Files.createDirectory(root.resolve(directory));
    }
    for (String name : names) {
      Files.createFile(root.resolve(name));
    }

    DirectoryStore store = new DirectoryStore(root);
    ObjectStore.Page first = store.list("", true, null);
    ObjectStore.Page second = store.list("", true, first.next());

    assertThat(first.sizes()).hasSize(DirectoryStore.PAGE_NAMES);
    assertThat(second.next()).isNull();
    List<String> listed = new ArrayList<>(first.sizes().keySet());
    listed.addAll(second.sizes().keySet());
    assertThat(listed).isEqualTo(names.stream().sorted().toList());
  }
}
