package dev.muster.runtime.web;

import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Lets a security filter in front of the node's routes check a request for the token, by the same rule that the routes
 * use. Thread safe.
 */
public final class TokenVerifier {
    private final WebToken token;

    public TokenVerifier(WebToken token) {
        this.token = token;
    }

    /**
     * Returns whether an {@code Authorization} header has the token. Always false if the node has no token, or its file
     * is unusable.
     */
    public boolean accepts(@Nullable String authorization) {
        return token.findRejection(Optional.ofNullable(authorization)).isEmpty();
    }
}
