import com.sun.net.httpserver.HttpServer;

abstract class Context {
    Node node;
    HttpServer server;
}

class Cart extends DurableEntity<Cart, String> {
    Cart() {
        super("");
    }
}
