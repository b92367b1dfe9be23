package dev.muster.ctl;

import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/**
 * What is asked of a node.
 *
 * @param target what follows {@code /muster/}: path and query, encoded
 */
record Request(String method, String target, boolean needsToken) {
    /** For counts, which everybody may see; the token is not sent. */
    static Request open(String path) {
        return new Request("GET", path, false);
    }

    /** For what users have stored or named. */
    static Request guarded(String path) {
        return new Request("GET", path, true);
    }

    static Request change(String path) {
        return new Request("POST", path, true);
    }

    /** With a parameter, unless its value is null. */
    Request with(String name, @Nullable Object value) {
        if (value == null) {
            return this;
        }
        String encoded = URLEncoder.encode(value.toString(), StandardCharsets.UTF_8);
        return new Request(method, target + (target.contains("?") ? "&" : "?") + name + "=" + encoded, needsToken);
    }
}
