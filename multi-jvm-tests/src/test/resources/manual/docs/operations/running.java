abstract class Context {
    Node node;
    com.sun.net.httpserver.HttpServer server;
}

class Cart extends DurableEntity<Cart, String> {
    Cart() {
        super("");
    }
}
