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
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** The HTTP handling that the clients of the admin API and of the entities' HTTP API share. */
final class Http {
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

    private Http() {}

    /** Returns the URL with a scheme and without a trailing slash. An error names the given option. */
    static String normalizeUrl(String url, String defaultScheme, String option) {
        String fullUrl = url.contains("://") ? url : defaultScheme + "://" + url;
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
                option + " must have the form http://HOST:PORT or https://HOST/PATH, without user info, "
                        + "a query or a fragment");
    }

    /**
     * Prepares a connection that follows no redirect and sends no POST request twice. Its socket timeouts only end a
     * thread that {@link #callWithin} has abandoned.
     */
    static HttpURLConnection open(String url, Duration timeout) throws IOException {
        HttpURLConnection http = (HttpURLConnection) URI.create(url).toURL().openConnection();
        int socketTimeoutMillis = (int) timeout.multipliedBy(2).toMillis();
        http.setConnectTimeout(socketTimeoutMillis);
        http.setReadTimeout(socketTimeoutMillis);
        http.setInstanceFollowRedirects(false);
        http.setRequestProperty("Accept", "application/json, application/problem+json");
        return http;
    }

    /** Runs blocking I/O on a daemon thread, because socket timeouts bound neither name resolution nor a slow body. */
    static <T> T callWithin(Duration timeout, Callable<T> call)
            throws ExecutionException, InterruptedException, TimeoutException {
        FutureTask<T> task = new FutureTask<>(call);
        Thread thread = new Thread(task, "muster-ctl-request");
        thread.setDaemon(true);
        thread.start();
        return task.get(timeout.toMillis(), TimeUnit.MILLISECONDS);
    }

    static String reasonOf(ExecutionException failed) {
        Throwable cause = failed.getCause() == null ? failed : failed.getCause();
        return cause instanceof UnknownHostException
                ? "unknown host"
                : Objects.requireNonNullElse(cause.getMessage(), cause.toString());
    }

    /** Reads the complete body of the response, whatever its status. */
    static byte[] readBody(HttpURLConnection http) throws IOException {
        try (InputStream body = http.getResponseCode() < 400 ? http.getInputStream() : http.getErrorStream()) {
            byte[] bytes = body == null ? new byte[0] : body.readNBytes(MAX_RESPONSE_BYTES + 1);
            if (bytes.length > MAX_RESPONSE_BYTES) {
                throw new IOException("the response is larger than " + (MAX_RESPONSE_BYTES >> 20) + " MiB");
            } else if (body != null && bytes.length < http.getContentLengthLong()) {
                // The JDK does not report this, and the first digits of a number are valid JSON.
                throw new IOException("the response is truncated");
            }
            return bytes;
        }
    }

    static JsonNode parseJson(byte[] bytes) {
        try {
            return JSON.readTree(bytes);
        } catch (IOException notJson) {
            return MissingNode.getInstance();
        }
    }

    static String header(HttpURLConnection http, String name) {
        return Objects.requireNonNullElse(http.getHeaderField(name), "");
    }

    /** Returns whether a response has the header that marks a node's, or the two standard ones that gateways pass on. */
    static boolean hasNodeHeaders(HttpURLConnection http) {
        return http.getHeaderField("Muster-Response") != null
                || (hasHeader(http, "Cache-Control", "no-store")
                        && hasHeader(http, "X-Content-Type-Options", "nosniff"));
    }

    private static boolean hasHeader(HttpURLConnection http, String name, String value) {
        return http.getHeaderFields().entrySet().stream()
                .anyMatch(header -> name.equalsIgnoreCase(header.getKey())
                        && header.getValue().contains(value));
    }

    static String readToken(Path file) {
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
