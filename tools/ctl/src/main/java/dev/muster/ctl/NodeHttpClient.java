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

/** The way to the pages of one node. It follows no redirect, which would take the token elsewhere, and sends no change twice. */
final class NodeHttpClient {
    private static final int MAX_RESPONSE_BYTES = 128 << 20;
    private static final int MAX_TOKEN_FILE_BYTES = 4096;
    private static final int MAX_PORT = 65_535;

    /** Numbers of states pass through with all their digits. */
    private static final ObjectMapper JSON = new ObjectMapper()
            .enable(DeserializationFeature.USE_BIG_DECIMAL_FOR_FLOATS)
            .configure(JsonNodeFeature.STRIP_TRAILING_BIGDECIMAL_ZEROES, false);

    static {
        System.setProperty("sun.net.http.retryPost", "false");
    }

    private final String baseUrl;
    private final @Nullable Path tokenFile;

    /** @param url where the node serves {@code /ready}, with or without a path; {@code http://} may be left out */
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
            // refused below
        }
        // It is not repeated, as it may have a password in it.
        throw new CtlException(
                CtlExitCode.USAGE_ERROR,
                "--url must have the form http://HOST:PORT or https://HOST/PATH, without user info, "
                        + "a query or a fragment");
    }

    /** Returns the node's document. The timeout covers name resolution, connecting and the last byte of one response. */
    JsonNode send(CtlRequest request, Duration timeout) {
        String token = request.needsToken() && tokenFile != null ? readToken(tokenFile) : null;
        CtlResponse response = fetchWithTimeout(request, token, timeout);
        // The node needs no token for this request, but a filter in front of it may. Such a request changes nothing.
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
            http.setDoOutput(true); // for a length of 0, which proxies want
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
