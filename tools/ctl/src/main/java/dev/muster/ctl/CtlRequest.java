package dev.muster.ctl;

import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/**
 * What is asked of a node.
 *
 * @param target what follows {@code /muster/}: path and query, encoded
 */
record CtlRequest(String method, String target, boolean needsToken) {
    /** For counts, which everybody may see; the token is not sent. */
    static CtlRequest get(String path) {
        return new CtlRequest("GET", path, false);
    }

    /** For what users have stored or named. */
    static CtlRequest getWithToken(String path) {
        return new CtlRequest("GET", path, true);
    }

    static CtlRequest post(String path) {
        return new CtlRequest("POST", path, true);
    }

    /** With a parameter, unless its value is null. */
    CtlRequest withParameter(String name, @Nullable Object value) {
        if (value == null) {
            return this;
        }
        String encoded = URLEncoder.encode(value.toString(), StandardCharsets.UTF_8);
        return new CtlRequest(method, target + (target.contains("?") ? "&" : "?") + name + "=" + encoded, needsToken);
    }
}
