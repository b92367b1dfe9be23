package dev.muster.spring.api;

import dev.muster.runtime.Node;
import dev.muster.runtime.StartFailure;
import dev.muster.runtime.api.ApiHandler;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.core.Ordered;
import org.springframework.util.function.SingletonSupplier;

/** Determines whether Spring serves the node's HTTP API, and under which paths. Thread safe. */
final class ApiMount {
    static final String PREFIX_PROPERTY = "spring.muster.api.path-prefix";

    /** After the controllers, and just before the mapping of static files, which matches every path. */
    static final int MAPPING_ORDER = Ordered.LOWEST_PRECEDENCE - 2;

    private static final Pattern PREFIX = Pattern.compile("(/[\\w~-][\\w.~-]*)*/?");

    private final String prefix;

    /** Resolved on first use, because the API's hooks may depend on beans that need the handler mappings. */
    private final Supplier<Optional<ApiHandler>> handler;

    ApiMount(String prefix, ObjectProvider<Node> node) {
        if (!PREFIX.matcher(prefix).matches()) {
            throw new StartFailure(PREFIX_PROPERTY + " must be a path such as /api or /shop/v1, was [" + prefix + "]");
        }
        this.prefix = prefix.endsWith("/") ? prefix.substring(0, prefix.length() - 1) : prefix;
        this.handler = SingletonSupplier.of(() -> Optional.ofNullable(node.getIfUnique())
                .filter(candidate -> !hasOwnApiPort(candidate))
                .flatMap(Node::apiHandler));
    }

    private static boolean hasOwnApiPort(Node node) {
        return node.system().settings().config().getInt("muster.api.port") >= 0;
    }

    /** Returns null if the node has no API, or serves it on a port of its own. */
    @Nullable
    ApiHandler handler() {
        return handler.get().orElse(null);
    }

    /** Removes the prefix from a raw path within the application. Returns null if the path is not one of the API's. */
    @Nullable
    String toApiPath(String path) {
        if (!path.startsWith(prefix)) {
            return null;
        }
        String rest = path.substring(prefix.length());
        return rest.startsWith("/entities/") || rest.equals("/openapi.json") ? rest : null;
    }
}
