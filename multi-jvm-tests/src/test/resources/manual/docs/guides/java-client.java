abstract class Context {
    SSLContext sslContext;
    Supplier<String> tokens;
}
