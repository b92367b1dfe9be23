package dev.muster.ctl;

import java.io.IOException;
import java.io.OutputStream;
import java.net.HttpURLConnection;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * The client for the entities' HTTP API of one node. It connects before it sends anything, so that it can tell a
 * request that was never sent from one whose outcome is unknown. Only a request with an idempotency key is sent more
 * than once.
 */
final class ApiHttpClient {
    private static final Duration MIN_BACKOFF = Duration.ofMillis(100);
    private static final Duration MAX_BACKOFF = Duration.ofSeconds(1);

    /** Lets the node's own report of a timeout arrive. */
    private static final Duration RESPONSE_GRACE = Duration.ofSeconds(1);

    private final String baseUrl;
    private final Endpoint endpoint;
    private final List<Map.Entry<String, String>> headers;
    private boolean hasConnected;

    /** A request to an entity, with its optional idempotency key. */
    @SuppressWarnings("ArrayRecordComponent") // Calls are never compared.
    record Call(
            String type,
            String id,
            String request,
            byte[] body,
            @Nullable String key,
            @Nullable Instant firstTried) {
        /** Returns the call for a retry, which states the time of the first attempt. */
        Call asRetryOf(Instant start) {
            return key == null || firstTried != null ? this : new Call(type, id, request, body, key, start);
        }
    }

    ApiHttpClient(Endpoint endpoint, List<Map.Entry<String, String>> headers) {
        this.endpoint = endpoint;
        this.baseUrl = endpoint.url();
        this.headers = headers;
    }

    /**
     * Returns the reply, which is empty if the request has none.
     *
     * @param timeout the time for all attempts
     * @throws CtlException with {@code OUTCOME_UNKNOWN} if an attempt may have taken effect, even if a later one did
     *     not
     */
    String ask(Call call, Duration timeout) {
        Call retry = call.asRetryOf(Instant.now().truncatedTo(ChronoUnit.MILLIS));
        long deadlineNanos = System.nanoTime() + timeout.toNanos();
        ApiAttempt attempt = attempt(call, deadlineNanos);
        boolean mayHaveRun = attempt.exitCode() == CtlExitCode.OUTCOME_UNKNOWN;
        Duration backoff = MIN_BACKOFF;
        // An address that has never accepted a connection is probably wrong, so that is reported at once.
        while (call.key() != null
                && hasConnected
                && attempt.isTransient()
                && sleepBeforeRetry(backoff, deadlineNanos)) {
            attempt = attempt(retry, deadlineNanos);
            mayHaveRun |= attempt.exitCode() == CtlExitCode.OUTCOME_UNKNOWN;
            backoff = Duration.ofMillis(Math.min(2 * backoff.toMillis(), MAX_BACKOFF.toMillis()));
        }
        if (attempt.exitCode() == CtlExitCode.OK) {
            return attempt.text();
        } else if (mayHaveRun && !attempt.isFromEntity()) {
            throw new CtlException(
                    CtlExitCode.OUTCOME_UNKNOWN,
                    attempt.text() + " (outcome unknown; " + adviceFor(retry, attempt) + ")");
        }
        throw new CtlException(attempt.exitCode(), attempt.text());
    }

    private static String adviceFor(Call retry, ApiAttempt last) {
        if (retry.key() == null) {
            return "check the entity's state before you repeat the request, and use --key to make retries safe";
        } else if (last.exitCode() == CtlExitCode.OUTCOME_UNKNOWN && !last.isTransient()) {
            return "check the entity's state";
        }
        return "repeat the command with the same --key"
                + (retry.firstTried() == null ? "" : " and --first-tried " + retry.firstTried());
    }

    /** Returns false if there is no time for another attempt, or if the thread is interrupted. */
    private static boolean sleepBeforeRetry(Duration backoff, long deadlineNanos) {
        if (timeUntil(deadlineNanos).compareTo(backoff.plus(MIN_BACKOFF)) < 0) {
            return false;
        }
        try {
            Thread.sleep(backoff.toMillis());
            return true;
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            return false;
        }
    }

    private static Duration timeUntil(long deadlineNanos) {
        return Duration.ofMillis(Math.max(1, (deadlineNanos - System.nanoTime()) / 1_000_000));
    }

    private ApiAttempt attempt(Call call, long deadlineNanos) {
        boolean mayBeSent = false;
        String reason;
        try {
            Duration remaining = timeUntil(deadlineNanos);
            HttpURLConnection http = Http.callWithin(remaining, () -> connect(call, remaining));
            hasConnected = true;
            mayBeSent = true;
            return Http.callWithin(timeUntil(deadlineNanos).plus(RESPONSE_GRACE), () -> exchange(http, call));
        } catch (ExecutionException failed) {
            Optional<CtlException> refusal = endpoint.findTlsRefusal(failed);
            if (refusal.isPresent()) {
                return new ApiAttempt(
                        refusal.get().exitCode(), String.valueOf(refusal.get().getMessage()), false);
            }
            reason = endpoint.reasonOf(failed);
        } catch (TimeoutException timedOut) {
            reason = "timed out";
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            reason = "interrupted";
        }
        return mayBeSent
                ? new ApiAttempt(CtlExitCode.OUTCOME_UNKNOWN, "no response from " + baseUrl + ": " + reason, true)
                : new ApiAttempt(
                        CtlExitCode.UNAVAILABLE, "cannot connect to the HTTP API at " + baseUrl + ": " + reason, true);
    }

    /** Opens the connection, including the TLS handshake, and sends no part of the request. */
    private HttpURLConnection connect(Call call, Duration timeout) throws IOException {
        String path = "/entities/" + escape(call.type()) + "/" + escape(call.id()) + "/" + escape(call.request());
        HttpURLConnection http = endpoint.open(path, timeout.plus(RESPONSE_GRACE));
        http.setRequestMethod("POST");
        http.setDoOutput(true);
        headers.forEach(header -> http.addRequestProperty(header.getKey(), header.getValue()));
        http.setRequestProperty("Connection", "close"); // A stale pooled connection would make the outcome unknown.
        http.setRequestProperty("Content-Type", "application/json");
        http.setRequestProperty("Muster-Timeout-Ms", Long.toString(timeout.toMillis()));
        if (call.key() != null) {
            http.setRequestProperty("Idempotency-Key", escape(call.key()));
        }
        if (call.firstTried() != null) {
            http.setRequestProperty("Idempotency-First-Tried", call.firstTried().toString());
        }
        http.connect();
        return http;
    }

    private ApiAttempt exchange(HttpURLConnection http, Call call) throws IOException {
        try (OutputStream out = http.getOutputStream()) {
            out.write(call.body());
        }
        return ApiAttempt.ofResponse(
                baseUrl,
                http.getResponseCode(),
                Http.header(http, "Content-Type"),
                Http.hasNodeHeaders(http),
                Http.readBody(http));
    }

    /** Percent-encodes a path segment or a key. A proxy would resolve the segments "." and ".." if they were bare. */
    private static String escape(String text) {
        String escaped = URLEncoder.encode(text, StandardCharsets.UTF_8).replace("+", "%20");
        return text.equals(".") || text.equals("..") ? escaped.replace(".", "%2E") : escaped;
    }
}
