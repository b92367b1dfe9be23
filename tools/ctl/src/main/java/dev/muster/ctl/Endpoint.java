package dev.muster.ctl;

import java.io.IOException;
import java.net.ConnectException;
import java.net.HttpURLConnection;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketException;
import java.net.URI;
import java.security.cert.CertificateException;
import java.security.cert.CertificateExpiredException;
import java.security.cert.CertificateNotYetValidException;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import javax.net.ssl.HttpsURLConnection;
import javax.net.ssl.SSLSocketFactory;
import org.jspecify.annotations.Nullable;

/**
 * The base URL of a server and the TLS settings for it. Any TLS setting rules out plain HTTP, so that a mistake in the
 * URL cannot send a token unencrypted.
 */
final class Endpoint {
    // The JDK has no exception types for these failures. A message that does not match is shown as it is.
    private static final Pattern CLIENT_REJECTED =
            Pattern.compile("Received fatal alert: (bad_certificate|unknown_ca|unsupported_certificate|certificate_)");
    private static final Pattern WRONG_NAME = Pattern.compile("No (subject alternative|name matching)");
    private static final Pattern WRITE_FAILED = Pattern.compile("Error writing to server|Broken pipe|reset by peer");
    private static final String NOT_TLS = "Unsupported or unrecognized SSL message";

    private static final int PROBE_TIMEOUT_MILLIS = 1000;
    private static final int HTTPS_PORT = 443;

    private final String url;
    private final boolean isHttps;
    private final boolean hasClientCertificate;
    private final @Nullable SSLSocketFactory socketFactory;

    /**
     * Checks the URL and reads the TLS files.
     *
     * @param address may have a path; without a scheme, it is https if there is a TLS setting
     * @param option the option that sets the address, for messages
     */
    Endpoint(String address, String option, ClientTls tls) {
        this.url = Http.normalizeUrl(address.strip(), tls.isEmpty() ? "http" : "https", option);
        this.isHttps = url.matches("(?i)https:.*");
        if (!isHttps && !tls.isEmpty()) {
            throw new CtlException(
                    CtlExitCode.USAGE_ERROR,
                    "a CA file or a client certificate is set, so " + option + " must begin with https://");
        }
        this.hasClientCertificate = tls.certificate() != null;
        this.socketFactory = tls.isEmpty() ? null : tls.createSocketFactory();
    }

    String url() {
        return url;
    }

    HttpURLConnection open(String path, Duration timeout) throws IOException {
        HttpURLConnection http = Http.open(url + path, timeout);
        if (socketFactory != null && http instanceof HttpsURLConnection https) {
            https.setSSLSocketFactory(socketFactory);
        }
        return http;
    }

    /**
     * Explains a failure that proves that one side refused the handshake, so that the server has not read the request.
     * With TLS 1.3, a client learns that its certificate was rejected only after it has sent the request.
     */
    Optional<CtlException> findTlsRefusal(ExecutionException failed) {
        String reason = Http.reasonOf(failed);
        boolean isClientRejected = CLIENT_REJECTED.matcher(reason).find()
                || (isHttps && WRITE_FAILED.matcher(reason).find() && probeRejectsClient());
        if (isClientRejected) {
            return refusal(
                    CtlExitCode.ACCESS_DENIED,
                    hasClientCertificate
                            ? "the server rejected the client certificate; it must be valid, and from a CA in the"
                                    + " server's trust store"
                            : "the server requires a client certificate; pass --client-cert");
        } else if (reason.contains(NOT_TLS)) {
            return refusal(CtlExitCode.UNAVAILABLE, "the port does not use TLS; check the port, or use http://");
        } else if (WRONG_NAME.matcher(reason).find()) {
            return refusal(
                    CtlExitCode.UNAVAILABLE,
                    "the server's certificate is not valid for the host "
                            + URI.create(url).getHost() + "; use a name or an address that the certificate lists");
        } else if (hasCause(failed, CertificateExpiredException.class)
                || hasCause(failed, CertificateNotYetValidException.class)) {
            return refusal(
                    CtlExitCode.UNAVAILABLE,
                    "the server's certificate has expired or is not valid yet; replace it, or correct the clock");
        } else if (hasCause(failed, CertificateException.class)) {
            return refusal(
                    CtlExitCode.UNAVAILABLE,
                    "the server's certificate is not trusted; pass the certificate of its CA with --ca-file");
        }
        return Optional.empty();
    }

    /** A failed write hides the server's alert, so this repeats the handshake and only reads. */
    private boolean probeRejectsClient() {
        URI uri = URI.create(url);
        int port = uri.getPort() < 0 ? HTTPS_PORT : uri.getPort();
        SSLSocketFactory factory =
                socketFactory == null ? HttpsURLConnection.getDefaultSSLSocketFactory() : socketFactory;
        try (Socket plain = new Socket()) {
            plain.connect(new InetSocketAddress(uri.getHost(), port), PROBE_TIMEOUT_MILLIS);
            plain.setSoTimeout(PROBE_TIMEOUT_MILLIS);
            int unused = factory.createSocket(plain, uri.getHost(), port, true)
                    .getInputStream()
                    .read();
            return false;
        } catch (IOException failed) {
            return CLIENT_REJECTED.matcher(String.valueOf(failed.getMessage())).find();
        }
    }

    /** Describes any other failure. A server that drops the connection gives no reason, so this adds a likely one. */
    String reasonOf(ExecutionException failed) {
        String reason = Http.reasonOf(failed);
        boolean isDropped = WRITE_FAILED.matcher(reason).find()
                || (hasCause(failed, SocketException.class) && !hasCause(failed, ConnectException.class));
        if (!isDropped) {
            return reason;
        }
        return reason
                + (isHttps
                        ? " (if the port requires a client certificate, check --client-cert)"
                        : " (if the port uses TLS, use https://)");
    }

    private Optional<CtlException> refusal(CtlExitCode exitCode, String explanation) {
        return Optional.of(new CtlException(exitCode, "cannot connect to " + url + ": " + explanation));
    }

    private static boolean hasCause(Throwable failure, Class<? extends Throwable> type) {
        return Stream.iterate(failure, Objects::nonNull, Throwable::getCause).anyMatch(type::isInstance);
    }
}
