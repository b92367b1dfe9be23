package dev.muster.runtime.web;

import java.nio.charset.StandardCharsets;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Refuses an event stream for now. A browser's {@code EventSource} closes for good after any status other than 200, but
 * reconnects after a stream that ends. So a temporary refusal is sent to it as status 200, with a stream that has only
 * a {@code retry} time and the reason in a comment.
 */
public final class RetryStream {
    public static final String MEDIA_TYPE = "text/event-stream";

    /** The page's script adds a parameter, which concerns its WebSocket. */
    private static final Pattern ONLY_EVENTS =
            Pattern.compile(MEDIA_TYPE + "(; muster-[a-z]+=[a-z0-9]+)?", Pattern.CASE_INSENSITIVE);

    private RetryStream() {}

    /**
     * Returns whether to send this stream in place of an error response.
     *
     * @param accept the request's {@code Accept} header, or null. A client that also accepts other media types gets the
     *     error, because it is no {@code EventSource}
     */
    public static boolean replaces(int status, String method, @Nullable String accept) {
        return (status == 408 || status == 429 || status >= 500) && method.equals("GET") && isReconnecting(accept);
    }

    /** Makes a client over HTTP renew its presence, unless it may not reconnect when its stream ends. */
    static ServerSentEvents withRenewals(ServerSentEvents events, @Nullable String accept) {
        return isReconnecting(accept) ? events.withRenewals() : events;
    }

    private static boolean isReconnecting(@Nullable String accept) {
        return accept != null && ONLY_EVENTS.matcher(accept.strip()).matches();
    }

    /** Returns the body, with a random time to wait. */
    public static byte[] body(String reason) {
        String retry = new ServerSentEvent(null, null, null, EncodingSubscription.randomRetry()).toWireFormat();
        return (": " + reason.replace('\r', ' ').replace('\n', ' ') + "\n" + retry).getBytes(StandardCharsets.UTF_8);
    }
}
