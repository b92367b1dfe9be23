package dev.muster.deploy;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.Container;
import io.fabric8.kubernetes.api.model.EnvVar;
import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.IntOrString;
import io.fabric8.kubernetes.api.model.PodSpec;
import io.fabric8.kubernetes.api.model.PodTemplateSpec;
import io.fabric8.kubernetes.api.model.Service;
import io.fabric8.kubernetes.api.model.apps.Deployment;
import io.fabric8.kubernetes.api.model.batch.v1.Job;
import io.fabric8.kubernetes.api.model.policy.v1.PodDisruptionBudget;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import tools.jackson.core.StreamReadFeature;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.cfg.MapperConfig;
import tools.jackson.databind.introspect.Annotated;
import tools.jackson.databind.introspect.JacksonAnnotationIntrospector;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.ObjectNode;
import tools.jackson.dataformat.yaml.YAMLMapper;

/**
 * The resources that {@code kubectl apply -f deploy/kubernetes} would send, parsed strictly into the Kubernetes API
 * model.
 */
record Manifests(List<HasMetadata> resources) {
    static final Path FOLDER = Path.of("kubernetes");

    private static final Map<String, Class<? extends HasMetadata>> KINDS = Map.of(
            "apps/v1 Deployment", Deployment.class,
            "policy/v1 PodDisruptionBudget", PodDisruptionBudget.class,
            "batch/v1 Job", Job.class,
            "v1 Service", Service.class);
    private static final Pattern REFERENCE = Pattern.compile("\\$\\((\\w+)\\)");

    private static final YAMLMapper YAML = YAMLMapper.builder()
            .annotationIntrospector(new NoOtherFields())
            .enable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
            .enable(StreamReadFeature.STRICT_DUPLICATE_DETECTION)
            .build();

    /** Disables the model's any-setters, which would otherwise accept unknown fields silently. */
    private static final class NoOtherFields extends JacksonAnnotationIntrospector {
        @Override
        public Boolean hasAnySetter(MapperConfig<?> config, Annotated member) {
            return false;
        }
    }

    static Manifests read() throws IOException {
        List<HasMetadata> resources = new ArrayList<>();
        try (Stream<Path> files = Files.list(FOLDER)) {
            for (Path file : files.filter(Files::isRegularFile).sorted().toList()) {
                resources.addAll(parse(Files.readString(file)));
            }
        }
        return new Manifests(resources);
    }

    static List<HasMetadata> parse(String text) {
        List<JsonNode> documents =
                YAML.readerFor(JsonNode.class).<JsonNode>readValues(text).readAll();
        return documents.stream().map(Manifests::resource).toList();
    }

    private static HasMetadata resource(JsonNode written) {
        String kind = written.path("apiVersion").asString() + " "
                + written.path("kind").asString();
        HasMetadata resource = YAML.treeToValue(written, Objects.requireNonNull(KINDS.get(kind), kind));
        // The model coerces a number to a string, but the API server does not, so check that a round trip changes
        // nothing.
        assertThat(YAML.readTree(YAML.writeValueAsString(resource)))
                .as("the types in " + kind)
                .isEqualTo(written);
        return resource;
    }

    /** Returns the Deployment after a strategic merge patch. Only lists that are merged by name or topology key are supported. */
    Manifests patched(Path patch) throws IOException {
        JsonNode base = YAML.readTree(YAML.writeValueAsString(deployment()));
        return new Manifests(List.of(resource(merged(base, YAML.readTree(Files.readString(patch))))));
    }

    private static JsonNode merged(JsonNode base, JsonNode patch) {
        if (base instanceof ObjectNode object) {
            patch.forEachEntry((name, value) -> object.set(name, merged(object.path(name), value)));
            return object;
        }
        if (base instanceof ArrayNode list) {
            for (JsonNode entry : patch) {
                String key = entry.has("topologyKey") ? "topologyKey" : "name";
                Predicate<JsonNode> isMeant = other -> other.path(key).equals(entry.path(key));
                Optional<JsonNode> meant = list.valueStream().filter(isMeant).findFirst();
                if (entry.path("$patch").asString("").equals("delete")) {
                    list.removeIf(meant.orElseThrow()::equals);
                } else {
                    meant.ifPresentOrElse(found -> merged(found, entry), () -> list.add(entry));
                }
            }
            return list;
        }
        return patch;
    }

    <T> List<T> all(Class<T> kind) {
        return resources.stream().filter(kind::isInstance).map(kind::cast).toList();
    }

    /** Returns the pod of the schema step, which is applied separately. */
    static PodSpec schemaPod() throws IOException {
        return schemaTemplate().getSpec();
    }

    static PodTemplateSpec schemaTemplate() throws IOException {
        Job job =
                (Job) parse(Files.readString(FOLDER.resolve("schema/job.yaml"))).get(0);
        return job.getSpec().getTemplate();
    }

    Deployment deployment() {
        return all(Deployment.class).get(0);
    }

    PodSpec pod() {
        return deployment().getSpec().getTemplate().getSpec();
    }

    Container container() {
        return pod().getContainers().get(0);
    }

    /** Returns the number of a named container port. */
    int port(IntOrString name) {
        return container().getPorts().stream()
                .filter(port -> port.getName().equals(name.getStrVal()))
                .findFirst()
                .orElseThrow()
                .getContainerPort();
    }

    /**
     * Returns the environment that a kubelet would build for a pod in the namespace {@code default}. Every variable
     * that refers to a Secret gets the value {@code secret}.
     */
    Map<String, String> environment(String podAddress, String secret) {
        Map<String, String> fields = Map.of("status.podIP", podAddress, "metadata.namespace", "default");
        Map<String, String> variables = new LinkedHashMap<>();
        for (EnvVar variable : container().getEnv()) {
            String value;
            if (variable.getValue() != null) {
                value = REFERENCE
                        .matcher(variable.getValue())
                        .replaceAll(name -> Matcher.quoteReplacement(
                                Objects.requireNonNull(variables.get(name.group(1)), name.group())));
            } else if (variable.getValueFrom().getSecretKeyRef() != null) {
                value = secret;
            } else {
                value = fields.get(variable.getValueFrom().getFieldRef().getFieldPath());
            }
            variables.put(variable.getName(), Objects.requireNonNull(value, variable.getName()));
        }
        return variables;
    }
}
