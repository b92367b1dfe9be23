package dev.muster.runtime.admin;

import dev.muster.runtime.web.WebRequest;
import dev.muster.sharding.EntityType;
import java.util.List;

/** Reads the query of a request. Ids stand there and not in the path, where proxies and servlet containers refuse or rewrite slashes and dots. */
final class QueryParameters {
    private QueryParameters() {}

    static String requireString(WebRequest request, String name) {
        return request.query(name)
                .filter(value -> !value.isEmpty())
                .orElseThrow(() -> new IllegalArgumentException(name + " must be given and must not be empty"));
    }

    /** A number from 0 to {@code max}. */
    static int intOrDefault(WebRequest request, String name, int defaultValue, int max) {
        String text = request.query(name).orElse(Integer.toString(defaultValue));
        if (!text.matches("[0-9]{1,9}") || Integer.parseInt(text) > max) {
            throw new IllegalArgumentException(name + " must be between 0 and " + max + ", was " + text);
        }
        return Integer.parseInt(text);
    }

    /** The entity type that the query names. */
    static EntityType<?> requireEntityType(WebRequest request, List<EntityType<?>> types) {
        String name = requireString(request, "type");
        return types.stream()
                .filter(type -> type.name().equals(name))
                .findFirst()
                .orElseThrow(() -> new IllegalArgumentException("this node has no entity type [" + name + "]; it has "
                        + types.stream().map(EntityType::name).sorted().toList()));
    }
}
