package dev.muster.spring.api;

import dev.muster.runtime.http.IdempotencyHeaders;
import dev.muster.sharding.bridge.OutsideCalls;
import dev.muster.spring.IdempotentCall;
import dev.muster.spring.sse.SignedInUsers;
import java.security.Principal;
import java.time.Instant;
import java.util.function.BiConsumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.springframework.http.HttpStatus;
import org.springframework.web.server.ResponseStatusException;

/** Creates the {@link IdempotentCall} of a controller's method, for both web stacks. */
final class CallArguments {
    private CallArguments() {}

    /** Throws {@link ResponseStatusException} if the request has no valid key. */
    static IdempotentCall read(
            Function<String, @Nullable String> requestHeaders,
            @Nullable Principal principal,
            BiConsumer<String, String> addResponseHeader,
            Runnable onUse) {
        OutsideCalls.Key key;
        try {
            key = IdempotencyHeaders.read(requestHeaders, Instant.now());
        } catch (IllegalArgumentException malformed) {
            throw new ResponseStatusException(HttpStatus.BAD_REQUEST, malformed.getMessage(), malformed);
        }
        if (key == null) {
            throw new ResponseStatusException(HttpStatus.BAD_REQUEST, IdempotencyHeaders.MISSING_KEY);
        }

        addResponseHeader.accept(IdempotencyHeaders.NODE_TIME, IdempotencyHeaders.nodeTime(Instant.now()));
        addResponseHeader.accept("Access-Control-Expose-Headers", IdempotencyHeaders.NODE_TIME);
        return new IdempotentCall(
                key, principal == null || SignedInUsers.isAnonymous(principal) ? null : principal.getName(), onUse);
    }
}
