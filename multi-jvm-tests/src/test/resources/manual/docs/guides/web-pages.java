abstract class Context {
    Node node;
    Routes routes;
}
