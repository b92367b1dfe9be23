package dev.muster.ctl;

import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/**
 * A request to a node's admin API.
 *
 * @param target the URL-encoded path and query that follow {@code /muster/}
 */
record CtlRequest(String method, String target, boolean needsToken) {
    /** Creates a GET request for data that needs no token, such as counts. */
    static CtlRequest get(String path) {
        return new CtlRequest("GET", path, false);
    }

    /** Creates a GET request for user data, such as ids and states, which requires the token. */
    static CtlRequest getWithToken(String path) {
        return new CtlRequest("GET", path, true);
    }

    static CtlRequest post(String path) {
        return new CtlRequest("POST", path, true);
    }

    boolean isChange() {
        return method.equals("POST");
    }

    /** Returns what to append to an error if the request may have been sent and no node has responded. */
    String unknownOutcomeNote() {
        return isChange() ? " (outcome unknown; the node may still have carried out the command)" : "";
    }

    /** Returns a copy with an added query parameter, or this request if the value is null. */
    CtlRequest withParameter(String name, @Nullable Object value) {
        if (value == null) {
            return this;
        }
        String encoded = URLEncoder.encode(value.toString(), StandardCharsets.UTF_8);
        return new CtlRequest(method, target + (target.contains("?") ? "&" : "?") + name + "=" + encoded, needsToken);
    }
}
