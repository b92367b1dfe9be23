package dev.muster.runtime.admin;

import dev.muster.runtime.web.WebRequest;
import dev.muster.sharding.EntityType;
import java.util.List;

/**
 * Reads and validates the query parameters of an admin request. Ids are passed in the query string, because proxies and
 * servlet containers reject or rewrite slashes and dots in a path.
 */
public final class QueryParameters {
    private QueryParameters() {}

    public static String requireString(WebRequest request, String name) {
        return request.query(name)
                .filter(value -> !value.isEmpty())
                .orElseThrow(() -> new IllegalArgumentException(name + " must be given and must not be empty"));
    }

    /** Returns the parameter "name", which must be one of the node's things of a kind, such as its consumers. */
    public static String requireName(WebRequest request, String kind, List<String> names) {
        String name = requireString(request, "name");
        if (!names.contains(name)) {
            throw new IllegalArgumentException("this node has no " + kind + " [" + name + "]; it has " + names);
        }
        return name;
    }

    /** Returns a parameter as an integer from 0 to {@code max}, or the default if it is absent. */
    static int intOrDefault(WebRequest request, String name, int defaultValue, int max) {
        return intOrDefault(request, name, defaultValue, 0, max);
    }

    /** Returns a parameter as an integer from {@code min} to {@code max}, or the default if it is absent. */
    static int intOrDefault(WebRequest request, String name, int defaultValue, int min, int max) {
        String text = request.query(name).orElse(Integer.toString(defaultValue));
        if (!text.matches("[0-9]{1,9}") || Integer.parseInt(text) < min || Integer.parseInt(text) > max) {
            throw new IllegalArgumentException(name + " must be between " + min + " and " + max + ", was " + text);
        }
        return Integer.parseInt(text);
    }

    /** Returns the entity type that the query parameter "type" names. */
    static EntityType<?> requireEntityType(WebRequest request, List<EntityType<?>> types) {
        String name = requireString(request, "type");
        return types.stream()
                .filter(type -> type.name().equals(name))
                .findFirst()
                .orElseThrow(() -> new IllegalArgumentException("this node has no entity type [" + name + "]; it has "
                        + types.stream().map(EntityType::name).sorted().toList()));
    }
}
