namespace Testing;

/// <summary>
/// The files of a certificate for 127.0.0.1 and localhost that an intermediate CA has signed. Only the root CA is
/// trusted, so a handshake succeeds only if the intermediate is sent.
/// </summary>
public sealed class ChainedCertificate : IDisposable
{
    readonly CertificateDirectory files = new();

    public ChainedCertificate()
    {
        using var root = new TestCA("root");
        using var intermediate = new TestCA("intermediate", root);
        using var leaf = intermediate.Sign("leaf");
        files.Write("leaf", leaf);
        files.Write("chain.crt", File.ReadAllText(LeafFile) + intermediate.Pem);
        files.Write("root.crt", root.Pem);
    }

    public string RootFile => files["root.crt"];

    /// <summary>The certificate without the intermediate.</summary>
    public string LeafFile => files["leaf.crt"];

    /// <summary>The certificate, followed by the intermediate.</summary>
    public string ChainFile => files["chain.crt"];

    public string KeyFile => files["leaf.key"];

    public string[] MemberFlags =>
        [$"--cert-file={ChainFile}", $"--key-file={KeyFile}", "--client-cert-auth", $"--trusted-ca-file={RootFile}"];

    public string[] ClientFlags => [$"--cacert={RootFile}", $"--cert={ChainFile}", $"--key={KeyFile}"];

    public void Dispose() => files.Dispose();
}
