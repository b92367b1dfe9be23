package dev.muster.runtime.admin;

import dev.muster.crdt.KeyKind;
import dev.muster.runtime.feature.NodeServices;
import dev.muster.runtime.web.WebRequest;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** Lists the keys of replicated data. */
final class KeyEndpoints {
    private static final int MAX_KEYS_PER_PAGE = 1000;

    private final NodeServices node;

    /**
     * One page of keys.
     *
     * @param next the key after which the next page starts, or null on the last page
     */
    record KeyPage(List<String> keys, @Nullable String next) {}

    KeyEndpoints(NodeServices node) {
        this.node = node;
    }

    KeyPage listKeys(WebRequest request) {
        String name = QueryParameters.requireString(request, "kind");
        List<KeyKind> kinds = List.of(KeyKind.values());
        List<String> names = kinds.stream()
                .map(kind -> kind.name().toLowerCase(Locale.ROOT).replace('_', '-'))
                .toList();
        if (!names.contains(name)) {
            throw new IllegalArgumentException("kind must be one of " + names + ", was [" + name + "]");
        }
        int limit = QueryParameters.intOrDefault(request, "limit", MAX_KEYS_PER_PAGE, 1, MAX_KEYS_PER_PAGE);
        List<String> keys = node.crdts()
                .keys(
                        kinds.get(names.indexOf(name)),
                        request.query("prefix").orElse(""),
                        request.query("after").orElse(""),
                        limit + 1);
        return keys.size() > limit ? new KeyPage(keys.subList(0, limit), keys.get(limit - 1)) : new KeyPage(keys, null);
    }
}
