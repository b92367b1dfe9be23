interface PaymentClient {
    String charge(String key, long cents);

    String refund(String key, long cents);
}
