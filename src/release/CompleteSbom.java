import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.File;
import java.io.IOException;

/**
 * Adds the Java runtime and other components that are not Maven dependencies to a CycloneDX SBOM.
 * It must run on the JDK from which the runtime was linked. The arguments are the SBOM's path,
 * followed by {@code PURL=LICENSE} for each library.
 */
final class CompleteSbom {

  public static void main(String[] arguments) throws IOException {
    ObjectMapper json = new ObjectMapper();
    File file = new File(arguments[0]);
    JsonNode sbom = json.readTree(file);
    for (int i = 1; i < arguments.length; i++) {
      String[] library = arguments[i].split("=", 2);
      add(sbom, "library", library[0], library[1]);
    }
    for (JsonNode component : sbom.path("components")) {
      if (component.path("group").asText().matches("org\\.apache\\.flink|org\\.apiguardian")) {
        // Milena is compiled against these libraries, but the archives do not contain them.
        ((ObjectNode) component).put("scope", "excluded");
      }
    }
    String version = System.getProperty("java.runtime.version");
    add(
            sbom,
            "platform",
            "pkg:generic/openjdk@" + version,
            "GPL-2.0-only WITH Classpath-exception-2.0")
        .put("publisher", System.getProperty("java.vendor"))
        .put("description", "The Java runtime of the Linux archive and the container image");
    json.writerWithDefaultPrettyPrinter().writeValue(file, sbom);
  }

  private static ObjectNode add(JsonNode sbom, String type, String coordinates, String license) {
    String purl = coordinates.replace("+", "%2B");
    int at = coordinates.indexOf('@');
    String[] path = coordinates.substring(0, at).split("/", -1);
    ObjectNode component = sbom.withArrayProperty("components").addObject();
    component.put("type", type).put("bom-ref", purl).put("purl", purl);
    if (path.length > 2) {
      component.put("group", path[1]);
    }
    component.put("name", path[path.length - 1]).put("version", coordinates.substring(at + 1));
    component.putArray("licenses").addObject().put("expression", license);
    for (JsonNode dependency : sbom.path("dependencies")) {
      if (dependency.path("ref").equals(sbom.at("/metadata/component/bom-ref"))) {
        dependency.withArrayProperty("dependsOn").add(purl);
      }
    }
    return component;
  }
}
