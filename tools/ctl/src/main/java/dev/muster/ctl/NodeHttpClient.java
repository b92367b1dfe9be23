package dev.muster.ctl;

import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.cfg.JsonNodeFeature;
import com.fasterxml.jackson.databind.node.MissingNode;
import java.io.IOException;
import java.io.InputStream;
import java.net.HttpURLConnection;
import java.net.URI;
import java.net.URISyntaxException;
import java.net.UnknownHostException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * The HTTP client for the admin API of one node. It never follows redirects, which would leak the token to another
 * server, and never sends a POST request twice.
 */
final class NodeHttpClient {
    private static final int MAX_RESPONSE_BYTES = 128 << 20;
    private static final int MAX_TOKEN_FILE_BYTES = 4096;
    private static final int MAX_PORT = 65_535;

    /** Parses floating-point numbers as decimals, so that numbers in entity states keep all their digits. */
    private static final ObjectMapper JSON = new ObjectMapper()
            .enable(DeserializationFeature.USE_BIG_DECIMAL_FOR_FLOATS)
            .configure(JsonNodeFeature.STRIP_TRAILING_BIGDECIMAL_ZEROES, false);

    static {
        System.setProperty("sun.net.http.retryPost", "false");
    }

    private final String baseUrl;
    private final @Nullable Path tokenFile;

    /**
     * Creates a client.
     *
     * @param url the base URL under which the node serves {@code /ready}; it may have a path, and {@code http://} may
     *     be omitted
     */
    NodeHttpClient(String url, @Nullable Path tokenFile) {
        this.baseUrl = normalizeUrl(url.strip());
        this.tokenFile = tokenFile;
    }

    private static String normalizeUrl(String url) {
        String fullUrl = url.contains("://") ? url : "http://" + url;
        try {
            URI uri = new URI(fullUrl);
            if (fullUrl.matches("(?i)https?://[^?#@]+") && uri.getHost() != null && uri.getPort() <= MAX_PORT) {
                return fullUrl.replaceFirst("/+$", "");
            }
        } catch (URISyntaxException malformed) {
            // A malformed URL gets the same usage error as an unsupported one, below.
        }
        // Do not echo the URL, because it may contain a password.
        throw new CtlException(
                CtlExitCode.USAGE_ERROR,
                "--url must have the form http://HOST:PORT or https://HOST/PATH, without user info, "
                        + "a query or a fragment");
    }

    /**
     * Sends the request and returns the node's JSON response. The timeout applies to each attempt, from name resolution
     * to the last byte of the response.
     */
    JsonNode send(CtlRequest request, Duration timeout) {
        String token = request.needsToken() && tokenFile != null ? readToken(tokenFile) : null;
        CtlResponse response = fetchWithTimeout(request, token, timeout);
        // The node needs no token for this request, but a filter in front of it may. Such a request is read-only, so it
        // is safe to repeat.
        if (token == null && tokenFile != null && response.mayRequireLogin() && Files.isReadable(tokenFile)) {
            token = readToken(tokenFile);
            response = fetchWithTimeout(request, token, timeout);
        }
        if (response.status() == 200 && response.document().isObject()) {
            return response.document();
        }
        throw new CtlException(response.exitCode(), response.explainFailure(baseUrl, request, token != null));
    }

    private CtlResponse fetchWithTimeout(CtlRequest request, @Nullable String token, Duration timeout) {
        FutureTask<CtlResponse> exchange = new FutureTask<>(() -> executeRequest(request, token, timeout));
        Thread thread = new Thread(exchange, "muster-ctl-request");
        thread.setDaemon(true);
        thread.start();
        try {
            return exchange.get(timeout.toMillis(), TimeUnit.MILLISECONDS);
        } catch (TimeoutException timedOut) {
            throw new CtlException.ResponseTimeout(baseUrl + " did not respond within " + timeout.toSeconds() + " s; "
                    + (request.method().equals("POST") ? "it may still carry out the command" : "try another node"));
        } catch (ExecutionException failed) {
            Throwable cause = failed.getCause() == null ? failed : failed.getCause();
            String reason = cause instanceof UnknownHostException ? "unknown host" : cause.getMessage();
            throw new CtlException(CtlExitCode.UNAVAILABLE, "request to " + baseUrl + " failed: " + reason);
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            throw new CtlException.ResponseTimeout("interrupted");
        }
    }

    private CtlResponse executeRequest(CtlRequest request, @Nullable String token, Duration timeout)
            throws IOException {
        HttpURLConnection http = (HttpURLConnection)
                URI.create(baseUrl + "/muster/" + request.target()).toURL().openConnection();
        int socketTimeoutMillis = (int) timeout.multipliedBy(2).toMillis();
        http.setConnectTimeout(socketTimeoutMillis);
        http.setReadTimeout(socketTimeoutMillis);
        http.setInstanceFollowRedirects(false);
        http.setRequestMethod(request.method());
        http.setRequestProperty("Accept", "application/json, application/problem+json");
        if (token != null) {
            http.setRequestProperty("Authorization", "Bearer " + token);
        }
        if (request.method().equals("POST")) {
            http.setRequestProperty("Content-Type", "application/json");
            http.setDoOutput(true); // Sends Content-Length: 0, which some proxies require.
        }
        int status = http.getResponseCode();
        try (InputStream body = status < 400 ? http.getInputStream() : http.getErrorStream()) {
            byte[] bytes = body == null ? new byte[0] : body.readNBytes(MAX_RESPONSE_BYTES + 1);
            if (bytes.length > MAX_RESPONSE_BYTES) {
                throw new IOException("the response is larger than " + (MAX_RESPONSE_BYTES >> 20) + " MiB");
            }
            return new CtlResponse(
                    status,
                    parseJson(bytes),
                    header(http, "Content-Type"),
                    header(http, "Location"),
                    header(http, "Server"));
        }
    }

    private static JsonNode parseJson(byte[] bytes) {
        try {
            return JSON.readTree(bytes);
        } catch (IOException notJson) {
            return MissingNode.getInstance();
        }
    }

    private static String header(HttpURLConnection http, String name) {
        return Objects.requireNonNullElse(http.getHeaderField(name), "");
    }

    private static String readToken(Path file) {
        try (InputStream in = Files.newInputStream(file)) {
            String token = new String(in.readNBytes(MAX_TOKEN_FILE_BYTES), StandardCharsets.UTF_8)
                    .replace("\uFEFF", "")
                    .strip();
            if (!token.matches("[!-~]+")) {
                throw new CtlException(
                        CtlExitCode.USAGE_ERROR,
                        "the token file " + file + " must contain a single word of printable ASCII characters");
            }
            return token;
        } catch (NoSuchFileException missing) {
            throw new CtlException(CtlExitCode.USAGE_ERROR, "the token file " + file + " does not exist");
        } catch (IOException unreadable) {
            throw new CtlException(CtlExitCode.USAGE_ERROR, "cannot read the token file " + file + ": " + unreadable);
        }
    }
}
