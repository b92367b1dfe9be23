package dev.muster.spring.api;

import java.util.Locale;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Deals with bodies that a filter has read before the API gets the request, as Spring Security does with a form when it
 * looks for a CSRF token. The API would take what is left, an empty body, for {@code {}} and run the request.
 */
final class ConsumedBodies {
    private ConsumedBodies() {}

    /**
     * Returns whether the request may have a form as its body, which is then not worth reading.
     *
     * @param contentLength negative if it is not known
     */
    static boolean isForm(@Nullable String contentType, long contentLength) {
        if (contentType == null || contentLength == 0) {
            return false;
        }
        String type = contentType.strip().toLowerCase(Locale.ROOT);
        return type.startsWith("application/x-www-form-urlencoded") || type.startsWith("multipart/");
    }

    /** Returns a body that is neither empty nor JSON, so that the API refuses the request by its usual rules. */
    static byte[] placeholder() {
        return new byte[] {'?'};
    }

    /** A chunked body has no declared length, so it counts as announced if the request states its content type. */
    static byte[] replaceIfConsumed(byte[] body, long contentLength, Function<String, @Nullable String> headers) {
        boolean isAnnounced = contentLength > 0
                || (headers.apply("Transfer-Encoding") != null && headers.apply("Content-Type") != null);
        return body.length == 0 && isAnnounced ? placeholder() : body;
    }
}
