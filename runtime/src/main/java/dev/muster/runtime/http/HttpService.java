package dev.muster.runtime.http;

import dev.muster.runtime.memory.RequestBodies;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** What an {@link HttpServer} serves. Its methods run on an event loop, so they must not block or call user code. */
public interface HttpService {
    /**
     * Decides whether to read a request's body.
     *
     * @param isOverLimit whether the connection is beyond the server's limit; it then closes after this request
     * @return the account to charge for the body while it arrives
     * @throws Refusal if the request is refused
     */
    RequestBodies admit(RequestHead head, boolean isOverLimit);

    /** Starts to handle a complete request. */
    void serve(RequestHead head, byte[] body, Responder responder);

    /** Returns the response for a refusal; {@code head} is null if it has not arrived or cannot be trusted. */
    Response refuse(Refusal refusal, @Nullable RequestHead head);

    /** Returns the path at which a page opens its WebSocket. */
    String socketPath();

    /** Returns the CORS headers for a client that may use a WebSocket, or null if its host, origin or path may not. */
    @Nullable
    Map<String, String> admitToSocket(RequestHead head);
}
