using System.Net.Sockets;
using System.Runtime.InteropServices;

namespace Testing.Load;

/// <summary>
/// The client side of a TLS connection with a client certificate. It calls OpenSSL directly, because
/// <see cref="System.Net.Security.SslStream"/> cannot use a non-blocking socket and copies each received byte several
/// more times. That CPU time would be taken from the servers under test. This class is not thread-safe.
/// </summary>
public sealed partial class TlsSession : IDisposable
{
    const string Ssl = "libssl.so.3",
        Crypto = "libcrypto.so.3";

    // The suites that Go clients such as kube-apiserver offer, in their order. The server chooses.
    const string CipherSuites = "TLS_AES_128_GCM_SHA256:TLS_AES_256_GCM_SHA384:TLS_CHACHA20_POLY1305_SHA256";

    const int PemFile = 1,
        VerifyPeer = 1,
        WantRead = 2,
        WantWrite = 3;
    const int ControlMode = 33,
        PartialWrites = 1,
        MovingWriteBuffer = 2;
    const int ControlPending = 10,
        ControlBufferSize = 117;

    readonly nint ssl;
    readonly nint readBuffer;

    /// <summary>Performs the handshake. The socket must be connected and still blocking.</summary>
    /// <param name="readBytes">The most bytes to read from the socket in one system call.</param>
    /// <exception cref="IOException">The certificates cannot be loaded, or the handshake failed.</exception>
    public TlsSession(Socket socket, ClusterCertificates certificates, int readBytes)
    {
        var context = SSL_CTX_new(TLS_client_method());
        var configured =
            SSL_CTX_use_certificate_file(context, certificates.ClientFiles.Certificate, PemFile) == 1
            && SSL_CTX_use_PrivateKey_file(context, certificates.ClientFiles.Key, PemFile) == 1
            && SSL_CTX_load_verify_file(context, certificates.ClientFiles.CA) == 1
            && SSL_CTX_set_ciphersuites(context, CipherSuites) == 1
            && SSL_CTX_set_alpn_protos(context, "\u0002h2", 3) == 0;
        SSL_CTX_set_verify(context, VerifyPeer, 0);
        ssl = SSL_new(context);
        SSL_CTX_free(context);
        SSL_ctrl(ssl, ControlMode, PartialWrites | MovingWriteBuffer, 0);

        // Without a buffer, OpenSSL makes two system calls for each record.
        readBuffer = BIO_push(BIO_new(BIO_f_buffer()), BIO_new_socket((int)socket.Handle, 0));
        BIO_ctrl(readBuffer, ControlBufferSize, readBytes, 0);
        SSL_set_bio(ssl, readBuffer, BIO_new_socket((int)socket.Handle, 0));
        if (configured && SSL_connect(ssl) == 1)
            return;
        var reason = Marshal.PtrToStringUTF8(ERR_reason_error_string(ERR_peek_last_error()));
        Dispose();
        throw new IOException($"The TLS handshake with {socket.RemoteEndPoint} failed: {reason}");
    }

    /// <summary>Whether bytes have been read from the socket but not returned. poll(2) does not report them.</summary>
    public bool HasBufferedBytes => BIO_ctrl(readBuffer, ControlPending, 0, 0) > 0 || SSL_pending(ssl) > 0;

    /// <summary>Sends at most one record and returns the number of bytes that it contains.</summary>
    public int Send(ReadOnlySpan<byte> bytes, out SocketError error) =>
        CountOf(SSL_write(ssl, bytes, bytes.Length), out error);

    /// <summary>Receives at most one record and returns the number of bytes.</summary>
    public int Receive(Span<byte> to, out SocketError error) => CountOf(SSL_read(ssl, to, to.Length), out error);

    public void Dispose() => SSL_free(ssl);

    int CountOf(int result, out SocketError error)
    {
        error =
            result > 0 ? SocketError.Success
            : SSL_get_error(ssl, result) is WantRead or WantWrite ? SocketError.WouldBlock
            : SocketError.ConnectionAborted;
        // The thread's error queue would make the next call on any other session fail too.
        if (error == SocketError.ConnectionAborted)
            ERR_clear_error();
        return Math.Max(result, 0);
    }

    [LibraryImport(Ssl)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial nint TLS_client_method();

    [LibraryImport(Ssl)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial nint SSL_CTX_new(nint method);

    [LibraryImport(Ssl)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial void SSL_CTX_free(nint context);

    [LibraryImport(Ssl, StringMarshalling = StringMarshalling.Utf8)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int SSL_CTX_use_certificate_file(nint context, string file, int type);

    [LibraryImport(Ssl, StringMarshalling = StringMarshalling.Utf8)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int SSL_CTX_use_PrivateKey_file(nint context, string file, int type);

    [LibraryImport(Ssl, StringMarshalling = StringMarshalling.Utf8)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int SSL_CTX_load_verify_file(nint context, string file);

    [LibraryImport(Ssl, StringMarshalling = StringMarshalling.Utf8)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int SSL_CTX_set_ciphersuites(nint context, string suites);

    [LibraryImport(Ssl, StringMarshalling = StringMarshalling.Utf8)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int SSL_CTX_set_alpn_protos(nint context, string protocols, uint length);

    [LibraryImport(Ssl)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial void SSL_CTX_set_verify(nint context, int mode, nint callback);

    [LibraryImport(Ssl)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial nint SSL_new(nint context);

    [LibraryImport(Ssl)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial void SSL_free(nint ssl);

    [LibraryImport(Ssl)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial nint SSL_ctrl(nint ssl, int command, nint number, nint pointer);

    [LibraryImport(Ssl)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial void SSL_set_bio(nint ssl, nint read, nint write);

    [LibraryImport(Ssl)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int SSL_connect(nint ssl);

    [LibraryImport(Ssl)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int SSL_read(nint ssl, Span<byte> to, int length);

    [LibraryImport(Ssl)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int SSL_write(nint ssl, ReadOnlySpan<byte> bytes, int length);

    [LibraryImport(Ssl)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int SSL_pending(nint ssl);

    [LibraryImport(Ssl)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int SSL_get_error(nint ssl, int result);

    [LibraryImport(Crypto)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial nint BIO_f_buffer();

    [LibraryImport(Crypto)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial nint BIO_new(nint method);

    [LibraryImport(Crypto)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial nint BIO_new_socket(int socket, int close);

    [LibraryImport(Crypto)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial nint BIO_push(nint filter, nint next);

    [LibraryImport(Crypto)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial nint BIO_ctrl(nint bio, int command, nint number, nint pointer);

    [LibraryImport(Crypto)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial nuint ERR_peek_last_error();

    [LibraryImport(Crypto)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial void ERR_clear_error();

    [LibraryImport(Crypto)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial nint ERR_reason_error_string(nuint error);
}
