package dev.muster.runtime.admin;

import dev.muster.runtime.web.WebRequest;
import dev.muster.sharding.EntityType;
import java.util.List;

/** Reads the query of a request. Ids stand there and not in the path, where proxies and servlet containers refuse or rewrite slashes and dots. */
final class Parameters {
    private Parameters() {}

    static String required(WebRequest request, String name) {
        return request.query(name)
                .filter(value -> !value.isEmpty())
                .orElseThrow(() -> new IllegalArgumentException(name + " must be given, and not be empty"));
    }

    /** A number from 0 to {@code most}. */
    static int number(WebRequest request, String name, int otherwise, int most) {
        String text = request.query(name).orElse(Integer.toString(otherwise));
        if (!text.matches("[0-9]{1,9}") || Integer.parseInt(text) > most) {
            throw new IllegalArgumentException(name + " must be between 0 and " + most + ", was " + text);
        }
        return Integer.parseInt(text);
    }

    /** The entity type that the query names. */
    static EntityType<?> type(WebRequest request, List<EntityType<?>> types) {
        String name = required(request, "type");
        return types.stream()
                .filter(type -> type.name().equals(name))
                .findFirst()
                .orElseThrow(() -> new IllegalArgumentException("this node has no entity type [" + name + "]; it has "
                        + types.stream().map(EntityType::name).sorted().toList()));
    }
}
