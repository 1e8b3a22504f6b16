// SPDX-License-Identifier: BSD-3-Clause
// A client of a service with the JDK alone, written from docs/reference/client-protocol.md. Each
// line of its input is one request, which is applied exactly once through any failover.
//
//     java Gateway.java HOST:PORT,HOST:PORT,... gateway.p12 PASSWORD ca.pem
//
// It keeps one request open at a time. A faster client sends on without waiting for APPLIED.

import static java.nio.ByteOrder.LITTLE_ENDIAN;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.*;
import java.net.*;
import java.nio.ByteBuffer;
import java.security.*;
import java.security.cert.CertificateFactory;
import java.util.*;
import java.util.concurrent.*;
import javax.net.ssl.*;

public class Gateway {
    static final int HELLO = 1, ATTACH = 2, REQUEST = 3, PING = 6, CLOSE = 7;
    static final int WELCOME = 32, ATTACHED = 33, REPLY = 34, APPLIED = 35, GOODBYE = 42;
    static final Set<Integer> FINAL_CODES = Set.of(1, 2, 3, 4, 5, 6, 7, 11, 20);
    static final int SESSION_TIMEOUT_MS = 30_000, FAILOVER_MS = 2_000;

    record Frame(int kind, int code, long number, long serial, long index, byte[] data) {}

    /** The session is gone. The open request is applied once or never. */
    static class Ended extends Exception {
        Ended(String why) { super(why); }
    }

    final SSLSocketFactory tls;
    final long clientId = new SecureRandom().nextLong();
    SSLSocket socket;
    byte[] groupId;
    long attempt, session, submitted, done, replies;
    byte[] request; // the one with the number `submitted`
    boolean isClosing;

    Gateway(String keyStoreFile, char[] password, String caFile) throws Exception {
        var own = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
        own.init(KeyStore.getInstance(new File(keyStoreFile), password), password);
        var authorities = KeyStore.getInstance(KeyStore.getDefaultType());
        authorities.load(null, null);
        try (var pem = new FileInputStream(caFile)) {
            for (var ca : CertificateFactory.getInstance("X.509").generateCertificates(pem))
                authorities.setCertificateEntry("ca" + authorities.size(), ca);
        }
        var trust = TrustManagerFactory.getInstance("PKIX");
        trust.init(authorities);
        var context = SSLContext.getInstance("TLSv1.3");
        context.init(own.getKeyManagers(), trust.getTrustManagers(), null);
        tls = context.getSocketFactory();
    }

    static ByteBuffer buffer(int length) {
        return ByteBuffer.allocate(length).order(LITTLE_ENDIAN);
    }

    void send(int kind, long number, long serial, long index, byte[] data) throws IOException {
        socket.getOutputStream().write(buffer(32 + (data.length + 7 & ~7)).putInt(data.length)
            .putShort((short) kind).putShort((short) 0).putLong(number).putLong(serial)
            .putLong(index).put(data).array());
    }

    Frame receive() throws IOException, Ended {
        var in = new DataInputStream(socket.getInputStream());
        var head = buffer(32);
        in.readFully(head.array());
        var data = new byte[head.getInt()];
        in.readFully(data);
        in.readFully(new byte[-data.length & 7]);
        var f = new Frame(head.getShort(), head.getShort(), head.getLong(), head.getLong(),
            head.getLong(), data);
        if (f.kind == GOODBYE && FINAL_CODES.contains(f.code)) {
            if (isClosing && (f.code == 1 || f.code == 4))
                System.exit(0);
            throw new Ended(new String(data, UTF_8));
        } else if (f.kind == GOODBYE) {
            throw new IOException(new String(data, UTF_8));
        } else if (f.kind == REPLY) {
            replies = f.serial;
            System.out.println("reply " + f.serial + ": " + new String(data, UTF_8).strip());
        } else if (f.kind == APPLIED && f.number > done) {
            done = f.number;
            System.out.println("done " + done);
        }
        return f;
    }

    Frame await(int kind) throws IOException, Ended {
        for (Frame f = receive(); ; f = receive())
            if (f.kind == kind)
                return f;
    }

    /** Begins the session, or takes it to this replica. */
    void connect(URI address) throws IOException, Ended {
        socket = (SSLSocket) tls.createSocket();
        var parameters = socket.getSSLParameters();
        // Without this check of the host, a client's certificate could pass as a replica's.
        parameters.setEndpointIdentificationAlgorithm("HTTPS");
        socket.setSSLParameters(parameters);
        socket.setTcpNoDelay(true);
        socket.setSoTimeout(FAILOVER_MS);
        socket.connect(new InetSocketAddress(address.getHost(), address.getPort()), FAILOVER_MS);

        send(HELLO, 0, 0, 0, buffer(16).put("CORONET\0".getBytes(UTF_8)).putInt(1)
            .putInt(SESSION_TIMEOUT_MS).array());
        Frame welcome = await(WELCOME);
        byte[] id = Arrays.copyOfRange(welcome.data, 8, 24);
        if (groupId != null && !Arrays.equals(groupId, id))
            throw new IOException("the replica belongs to another group");
        groupId = id;

        send(ATTACH, 0, replies, session, buffer(96).putLong(clientId).putLong(++attempt)
            .putLong(welcome.index).putInt(SESSION_TIMEOUT_MS).array());
        Frame attached = await(ATTACHED);
        session = attached.index;
        if (attached.number < done)
            throw new Ended("the group has lost requests");
        if (attached.number < submitted) // and no earlier connection can still get it applied
            send(REQUEST, submitted, replies, 0, request);
    }

    /** Returns only by an exception. An empty Optional ends the input. */
    void work(BlockingQueue<Optional<String>> lines) throws Exception {
        while (!isClosing) {
            while (done < submitted)
                receive();
            var line = lines.poll(FAILOVER_MS / 4, TimeUnit.MILLISECONDS);
            if (line == null) { // keeps the session alive, and fetches other replies
                send(PING, 0, replies, 0, new byte[0]);
                do receive(); while (socket.getInputStream().available() > 0);
            } else if (line.isPresent()) {
                request = line.get().getBytes(UTF_8);
                send(REQUEST, ++submitted, replies, 0, request);
            } else {
                isClosing = true;
            }
        }
        send(CLOSE, 0, 0, 0, new byte[0]);
        await(GOODBYE);
    }

    public static void main(String[] args) throws Exception {
        var gateway = new Gateway(args[1], args[2].toCharArray(), args[3]);
        var lines = new LinkedBlockingQueue<Optional<String>>();
        CompletableFuture.runAsync(() -> {
            new BufferedReader(new InputStreamReader(System.in, UTF_8)).lines()
                .forEach(line -> lines.add(Optional.of(line)));
            lines.add(Optional.empty());
        });
        for (var jitter = new Random(); ; Thread.sleep(200 + jitter.nextInt(200))) {
            for (String address : args[0].split(",")) {
                try {
                    gateway.connect(URI.create("tcp://" + address));
                    gateway.work(lines);
                } catch (IOException error) {
                    System.err.println("gateway: " + address + ": " + error);
                    if (!gateway.socket.isClosed())
                        gateway.socket.setSoTimeout(0); // or close() waits for a hung replica
                    gateway.socket.close();
                } catch (Ended error) {
                    System.err.println("gateway: " + error.getMessage());
                    System.exit(1);
                }
            }
        }
    }
}
