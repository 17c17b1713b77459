using System.Security.Cryptography.X509Certificates;

namespace Testing;

/// <summary>A temporary directory for certificate files.</summary>
public sealed class CertificateDirectory : IDisposable
{
    readonly string path = Directory.CreateTempSubdirectory("store-tls-").FullName;

    public string this[string file] => Path.Combine(path, file);

    /// <summary>Writes the file atomically and returns its path.</summary>
    public string Write(string file, string content)
    {
        File.WriteAllText(this[file + ".new"], content);
        File.Move(this[file + ".new"], this[file], overwrite: true);
        return this[file];
    }

    /// <summary>Writes NAME.crt and NAME.key.</summary>
    public void Write(string name, X509Certificate2 certificate)
    {
        Write(name + ".crt", certificate.ExportCertificatePem() + "\n");
        Write(name + ".key", certificate.GetECDsaPrivateKey()!.ExportPkcs8PrivateKeyPem() + "\n");
    }

    /// <summary>Returns the --cert-file and --key-file flags, with an optional prefix such as "peer-".</summary>
    public string[] Flags(string name, string prefix = "") =>
        [$"--{prefix}cert-file={this[name + ".crt"]}", $"--{prefix}key-file={this[name + ".key"]}"];

    public void Dispose() => Directory.Delete(path, recursive: true);
}
