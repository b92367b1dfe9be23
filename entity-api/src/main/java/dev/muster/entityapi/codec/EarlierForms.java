package dev.muster.entityapi.codec;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;

/**
 * Finds the {@link CanonicalEncoding}s that a value may have had before a release added components to its classes.
 *
 * <p>The canonical encoding omits an empty component, but not one that a constructor or a Kotlin default fills in. This
 * class asks the decoder which components can be left out without changing the value, and tries each combination of
 * them. That is slow, so it is only for a value whose own encoding has not matched.
 */
public final class EarlierForms {
    private static final int MAX_PATHS = 64;
    private static final int MAX_DEFAULTED_PATHS = 6;

    /** Bounds the work for a large value, of which fewer paths are tried. */
    private static final int MAX_DECODED_BYTES = 1 << 20;

    private EarlierForms() {}

    public static boolean anyMatch(TypeCodec codec, Object value, Predicate<Cbor> test) {
        Cbor canonical = CanonicalEncoding.encode(codec, value);
        JsonNode tree = WireCodec.readTree(canonical.bytes());
        Set<List<String>> paths = new LinkedHashSet<>();
        collectPaths(tree, List.of(), Math.min(MAX_PATHS, MAX_DECODED_BYTES / canonical.size()), paths);
        List<List<String>> defaulted = paths.stream()
                .filter(path -> decodesTo(codec, without(tree, List.of(path)), canonical))
                .limit(MAX_DEFAULTED_PATHS)
                .toList();

        for (int combination = 0; combination < 1 << defaulted.size(); combination++) {
            List<List<String>> omitted = new ArrayList<>();
            for (int index = 0; index < defaulted.size(); index++) {
                if ((combination >> index & 1) == 1) {
                    omitted.add(defaulted.get(index));
                }
            }
            Cbor form = without(tree, omitted);
            if (test.test(form) && (omitted.size() < 2 || decodesTo(codec, form, canonical))) {
                return true;
            }
        }
        return false;
    }

    /** A path names a component in all elements of an array at once. The outer components come first. */
    private static void collectPaths(JsonNode node, List<String> parent, int maxPaths, Set<List<String>> paths) {
        if (node.isArray()) {
            node.forEach(element -> collectPaths(element, parent, maxPaths, paths));
            return;
        }
        for (Map.Entry<String, JsonNode> property : node.properties()) {
            if (paths.size() >= maxPaths) {
                return;
            }
            paths.add(append(parent, property.getKey()));
        }
        node.properties()
                .forEach(property ->
                        collectPaths(property.getValue(), append(parent, property.getKey()), maxPaths, paths));
    }

    private static List<String> append(List<String> path, String name) {
        List<String> longer = new ArrayList<>(path);
        longer.add(name);
        return longer;
    }

    private static Cbor without(JsonNode tree, List<List<String>> paths) {
        JsonNode copy = tree.deepCopy();
        paths.forEach(path -> remove(copy, path));
        return new Cbor(CanonicalEncoding.toBytes(copy));
    }

    private static void remove(JsonNode node, List<String> path) {
        if (node.isArray()) {
            node.forEach(element -> remove(element, path));
        } else if (path.size() > 1) {
            remove(node.path(path.get(0)), path.subList(1, path.size()));
        } else if (node instanceof ObjectNode object) {
            object.remove(path.get(0));
        }
    }

    private static boolean decodesTo(TypeCodec codec, Cbor form, Cbor canonical) {
        try {
            Object decoded = codec.decodeCanonical(form);
            return decoded != null && CanonicalEncoding.encode(codec, decoded).equals(canonical);
        } catch (Throwable required) { // Constructors are user code, and may reject a missing component.
            return false;
        }
    }
}
