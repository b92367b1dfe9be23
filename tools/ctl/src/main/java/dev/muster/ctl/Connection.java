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
final class Connection {
    private static final int LARGEST_ANSWER_BYTES = 128 << 20;
    private static final int LARGEST_TOKEN_FILE_BYTES = 4096;
    private static final int LAST_PORT = 65_535;

    /** Numbers of states pass through with all their digits. */
    private static final ObjectMapper JSON = new ObjectMapper()
            .enable(DeserializationFeature.USE_BIG_DECIMAL_FOR_FLOATS)
            .configure(JsonNodeFeature.STRIP_TRAILING_BIGDECIMAL_ZEROES, false);

    static {
        System.setProperty("sun.net.http.retryPost", "false");
    }

    private final String base;
    private final @Nullable Path tokenFile;

    /** @param url where the node serves {@code /ready}, with or without a path; {@code http://} may be left out */
    Connection(String url, @Nullable Path tokenFile) {
        this.base = checked(url.strip());
        this.tokenFile = tokenFile;
    }

    private static String checked(String url) {
        String whole = url.contains("://") ? url : "http://" + url;
        try {
            URI uri = new URI(whole);
            if (whole.matches("(?i)https?://[^?#@]+") && uri.getHost() != null && uri.getPort() <= LAST_PORT) {
                return whole.replaceFirst("/+$", "");
            }
        } catch (URISyntaxException malformed) {
            // refused below
        }
        // It is not repeated, as it may have a password in it.
        throw new Failure(
                Exit.USAGE,
                "--url must be like http://HOST:PORT or https://HOST/PATH, without a user, a query or a fragment");
    }

    /** Returns the node's document. The timeout covers name resolution, connecting and the last byte of one response. */
    JsonNode send(Request request, Duration timeout) {
        String token = request.needsToken() && tokenFile != null ? tokenIn(tokenFile) : null;
        Answer answer = fetch(request, token, timeout);
        // The node needs no token for this request, but a filter in front of it may. Such a request changes nothing.
        if (token == null && tokenFile != null && answer.mayRequireLogin() && Files.isReadable(tokenFile)) {
            token = tokenIn(tokenFile);
            answer = fetch(request, token, timeout);
        }
        if (answer.status() == 200 && answer.document().isObject()) {
            return answer.document();
        }
        throw new Failure(answer.exit(), answer.explanation(base, request, token != null));
    }

    private Answer fetch(Request request, @Nullable String token, Duration timeout) {
        FutureTask<Answer> exchange = new FutureTask<>(() -> exchange(request, token, timeout));
        Thread thread = new Thread(exchange, "muster-ctl-request");
        thread.setDaemon(true);
        thread.start();
        try {
            return exchange.get(timeout.toMillis(), TimeUnit.MILLISECONDS);
        } catch (TimeoutException late) {
            throw new Failure.Silence(base + " did not answer within " + timeout.toSeconds() + " s; "
                    + (request.method().equals("POST") ? "it may still do it" : "ask another node"));
        } catch (ExecutionException failed) {
            Throwable cause = failed.getCause() == null ? failed : failed.getCause();
            String reason = cause instanceof UnknownHostException ? "there is no such host" : cause.getMessage();
            throw new Failure(Exit.NO_ANSWER, base + " cannot be asked: " + reason);
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            throw new Failure.Silence("interrupted");
        }
    }

    private Answer exchange(Request request, @Nullable String token, Duration timeout) throws IOException {
        HttpURLConnection http = (HttpURLConnection)
                URI.create(base + "/muster/" + request.target()).toURL().openConnection();
        int afterCallerMillis = (int) timeout.multipliedBy(2).toMillis();
        http.setConnectTimeout(afterCallerMillis);
        http.setReadTimeout(afterCallerMillis);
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
            byte[] bytes = body == null ? new byte[0] : body.readNBytes(LARGEST_ANSWER_BYTES + 1);
            if (bytes.length > LARGEST_ANSWER_BYTES) {
                throw new IOException("its answer has more than " + (LARGEST_ANSWER_BYTES >> 20) + " MiB");
            }
            return new Answer(
                    status,
                    document(bytes),
                    header(http, "Content-Type"),
                    header(http, "Location"),
                    header(http, "Server"));
        }
    }

    private static JsonNode document(byte[] bytes) {
        try {
            return JSON.readTree(bytes);
        } catch (IOException noJson) {
            return MissingNode.getInstance();
        }
    }

    private static String header(HttpURLConnection http, String name) {
        return Objects.requireNonNullElse(http.getHeaderField(name), "");
    }

    private static String tokenIn(Path file) {
        try (InputStream in = Files.newInputStream(file)) {
            String token = new String(in.readNBytes(LARGEST_TOKEN_FILE_BYTES), StandardCharsets.UTF_8)
                    .replace("\uFEFF", "")
                    .strip();
            if (!token.matches("[!-~]+")) {
                throw new Failure(Exit.USAGE, "the token file " + file + " must have one word of ASCII characters");
            }
            return token;
        } catch (NoSuchFileException missing) {
            throw new Failure(Exit.USAGE, "there is no token file " + file);
        } catch (IOException unreadable) {
            throw new Failure(Exit.USAGE, "the token file " + file + " cannot be read: " + unreadable);
        }
    }
}
