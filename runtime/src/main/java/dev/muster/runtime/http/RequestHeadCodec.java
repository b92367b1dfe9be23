package dev.muster.runtime.http;

import dev.muster.membership.wire.Extensions;
import dev.muster.membership.wire.FrameReader;
import dev.muster.membership.wire.FrameWriter;
import dev.muster.membership.wire.MalformedFrameException;
import java.io.ByteArrayInputStream;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** The form in which a GET request waits for its socket, and travels to the node that has that socket. */
final class RequestHeadCodec {
    /** Half of a frame between nodes. */
    static final int MAX_BYTES = 128 << 10;

    private static final int VERSION = 1;

    private RequestHeadCodec() {}

    /** Returns null if the request is too large. */
    static byte @Nullable [] encode(RequestHead request) {
        FrameWriter frame =
                new FrameWriter(VERSION).writeString(request.rawPath()).writeString(request.rawQuery());
        frame.writeVarint(request.headers().size());
        request.headers().forEach((name, values) -> {
            frame.writeString(name).writeVarint(values.size());
            values.forEach(frame::writeString);
        });
        InetAddress address = request.address();
        frame.writeBytes(address == null ? new byte[0] : address.getAddress());
        frame.writeVarint(request.certificates().size());
        try {
            for (X509Certificate certificate : request.certificates()) {
                frame.writeBytes(certificate.getEncoded());
            }
        } catch (CertificateException e) {
            throw new AssertionError("a certificate that TLS has received has an encoding", e);
        }
        Extensions.NONE.write(frame);
        return frame.size() > MAX_BYTES ? null : frame.toBytes();
    }

    /** Throws {@link MalformedFrameException} if the bytes are not a request. */
    static RequestHead decode(byte[] bytes) {
        FrameReader frame = new FrameReader(bytes, VERSION);
        String rawPath = frame.readString(MAX_BYTES);
        String rawQuery = frame.readString(MAX_BYTES);
        Map<String, List<String>> headers = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
        for (int left = frame.readCount(MAX_BYTES, 2); left > 0; left--) {
            headers.put(
                    frame.readString(MAX_BYTES), frame.readList(MAX_BYTES, 1, value -> value.readString(MAX_BYTES)));
        }
        try {
            byte[] address = frame.readBytes(MAX_BYTES);
            List<X509Certificate> chain = new ArrayList<>();
            for (byte[] certificate : frame.readList(MAX_BYTES, 1, entry -> entry.readBytes(MAX_BYTES))) {
                chain.add((X509Certificate) CertificateFactory.getInstance("X.509")
                        .generateCertificate(new ByteArrayInputStream(certificate)));
            }
            Extensions.read(frame, 0);
            return new RequestHead(
                    "GET",
                    rawPath,
                    rawQuery,
                    headers,
                    address.length == 0 ? null : InetAddress.getByAddress(address),
                    chain);
        } catch (UnknownHostException | CertificateException e) {
            throw new MalformedFrameException("a request has an invalid address or certificate: " + e);
        }
    }
}
