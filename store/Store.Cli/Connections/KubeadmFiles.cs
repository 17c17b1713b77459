using Store.Protocol;

namespace Store.Cli.Connections;

/// <summary>The TLS files with which a command connects to the member on a kubeadm control plane node.</summary>
/// <remarks>
/// The API server's client certificate is not used. The audit log would attribute a restore to the API server, and a
/// long query would use the API server's share of the member.
/// </remarks>
sealed record KubeadmFiles(string CAFile, string CertFile, string KeyFile)
{
    public const string Directory = "/etc/kubernetes/pki/etcd";

    /// <summary>Returns <c>null</c> if this is not a control plane node with a local member.</summary>
    /// <exception cref="ConfigurationException">The user may not read the private key.</exception>
    public static KubeadmFiles? Find(string directory = Directory)
    {
        var files = new KubeadmFiles(
            Path.Combine(directory, "ca.crt"),
            Path.Combine(directory, "healthcheck-client.crt"),
            Path.Combine(directory, "healthcheck-client.key")
        );
        try
        {
            File.OpenHandle(files.KeyFile).Dispose();
            return files;
        }
        catch (IOException)
        {
            return null;
        }
        catch (UnauthorizedAccessException)
        {
            throw new ConfigurationException(
                $"cannot read {files.KeyFile}; run the command with sudo, or specify --endpoints and other credentials"
            );
        }
    }
}
