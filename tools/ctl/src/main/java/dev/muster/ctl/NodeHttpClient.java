package dev.muster.ctl;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * The HTTP client for the admin API of one node. It never follows redirects, which would leak the token to another
 * server, and never sends a POST request twice.
 */
final class NodeHttpClient {
    private final Endpoint endpoint;
    private final String baseUrl;
    private final @Nullable Path tokenFile;

    NodeHttpClient(Endpoint endpoint, @Nullable Path tokenFile) {
        this.endpoint = endpoint;
        this.baseUrl = endpoint.url();
        this.tokenFile = tokenFile;
    }

    /**
     * Sends the request and returns the node's JSON response. The timeout applies to each attempt, from name resolution
     * to the last byte of the response.
     */
    JsonNode send(CtlRequest request, Duration timeout) {
        String token = request.needsToken() && tokenFile != null ? Http.readToken(tokenFile) : null;
        CtlResponse response = fetchWithTimeout(request, token, timeout);
        // The node needs no token for this request, but a filter in front of it may. Such a request is read-only, so it
        // is safe to repeat.
        if (token == null && tokenFile != null && response.mayRequireLogin() && Files.isReadable(tokenFile)) {
            token = Http.readToken(tokenFile);
            response = fetchWithTimeout(request, token, timeout);
        }
        if (response.status() == 200
                && response.mayBeFromNode()
                && response.document().isObject()) {
            return response.document();
        }
        throw new CtlException(response.exitCode(), response.explainFailure(baseUrl, request, token != null));
    }

    private CtlResponse fetchWithTimeout(CtlRequest request, @Nullable String token, Duration timeout) {
        AtomicBoolean isConnected = new AtomicBoolean();
        try {
            return Http.callWithin(timeout, () -> executeRequest(request, token, timeout, isConnected));
        } catch (TimeoutException timedOut) {
            throw new CtlException.ResponseTimeout(baseUrl + " did not respond within " + timeout.toSeconds() + " s; "
                    + (request.isChange() ? "it may still carry out the command" : "try another node"));
        } catch (ExecutionException failed) {
            throw endpoint.findTlsRefusal(failed)
                    .orElseGet(() -> new CtlException(
                            CtlExitCode.UNAVAILABLE,
                            "request to " + baseUrl + " failed: " + endpoint.reasonOf(failed)
                                    + (isConnected.get() ? request.unknownOutcomeNote() : "")));
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            throw new CtlException.ResponseTimeout("interrupted" + request.unknownOutcomeNote());
        }
    }

    private CtlResponse executeRequest(
            CtlRequest request, @Nullable String token, Duration timeout, AtomicBoolean isConnected)
            throws IOException {
        HttpURLConnection http = endpoint.open("/muster/" + request.target(), timeout);
        http.setRequestMethod(request.method());
        if (token != null) {
            http.setRequestProperty("Authorization", "Bearer " + token);
        }
        if (request.isChange()) {
            http.setRequestProperty("Content-Type", "application/json");
            http.setDoOutput(true); // Sends Content-Length: 0, which some proxies require.
        }
        http.connect();
        isConnected.set(true);
        int status = http.getResponseCode();
        return new CtlResponse(
                status,
                Http.parseJson(Http.readBody(http)),
                Http.header(http, "Content-Type"),
                Http.header(http, "Location"),
                Http.header(http, "Server"),
                !request.isChange() || Http.hasNodeHeaders(http));
    }
}
