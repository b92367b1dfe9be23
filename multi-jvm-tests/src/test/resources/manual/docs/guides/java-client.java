import javax.net.ssl.SSLContext;

abstract class Context {
    SSLContext sslContext;
    Supplier<String> tokens;
}
