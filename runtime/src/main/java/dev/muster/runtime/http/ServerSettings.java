package dev.muster.runtime.http;

import java.time.Duration;
import java.util.function.LongSupplier;

/**
 * The limits of one {@link HttpServer}.
 *
 * @param maxHeadBytes the limit of the request line, and of the headers
 * @param requestTimeout how long a request may take to arrive, from its first byte
 * @param responseTimeout how long a client may take to read a response
 * @param idleTimeout how long a connection stays open between requests
 * @param sparesReaders whether a few responses may exceed the memory budget while their clients read, which a service
 *     needs if its responses have no size limit
 */
public record ServerSettings(
        LongSupplier maxConnections,
        int maxHeadBytes,
        int maxBodyBytes,
        Duration requestTimeout,
        Duration responseTimeout,
        Duration idleTimeout,
        boolean sparesReaders) {}
