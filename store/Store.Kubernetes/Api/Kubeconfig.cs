using System.Security.Cryptography.X509Certificates;
using k8s;
using k8s.KubeConfigModels;
using Store.Protocol;
using Store.Tls;

namespace Store.Kubernetes.Api;

/// <summary>Finds and loads the user's Kubernetes credentials in the same order as kubectl.</summary>
public static class Kubeconfig
{
    /// <summary>The last resort, so that commands need no flags on a kubeadm control plane node.</summary>
    public const string KubeadmAdmin = "/etc/kubernetes/admin.conf";

    /// <exception cref="ConfigurationException">No kubeconfig exists.</exception>
    internal static KubernetesClientConfiguration Load(string? path, string? context)
    {
        var listed = Environment.GetEnvironmentVariable("KUBECONFIG") is { Length: > 0 } list ? list.Split(':') : null;
        string[] files = path is not null
            ? [path]
            : [.. (listed ?? [KubernetesClientConfiguration.KubeConfigDefaultLocation]).Where(File.Exists)];
        if (files.Length > 0)
            return Load(files, context);
        if (listed is not null)
            throw new ConfigurationException($"KUBECONFIG names no existing file: {string.Join(':', listed)}");
        if (context is null && KubernetesClientConfiguration.IsInCluster())
            return KubernetesClientConfiguration.InClusterConfig();
        return File.Exists(KubeadmAdmin)
            ? Load([KubeadmAdmin], context)
            : throw new ConfigurationException("no kubeconfig was found; specify one with --kubeconfig");
    }

    /// <summary>Merges files, which the library does only for the current context. The first entry wins.</summary>
    static KubernetesClientConfiguration Load(string[] files, string? context)
    {
        var all = files.Select(Read).ToList();
        var merged = new K8SConfiguration
        {
            FileName = all[0].FileName,
            CurrentContext = all.Select(file => file.CurrentContext).FirstOrDefault(name => name is { Length: > 0 }),
            Contexts = [.. all.SelectMany(file => file.Contexts ?? []).DistinctBy(entry => entry.Name)],
            Clusters = [.. all.SelectMany(file => file.Clusters ?? []).DistinctBy(entry => entry.Name)],
            Users = [.. all.SelectMany(file => file.Users ?? []).DistinctBy(entry => entry.Name)],
        };
        var configuration = KubernetesClientConfiguration.BuildConfigFromConfigObject(merged, context);
        if (configuration.SslCaCerts is not null)
            configuration.SslCaCerts = ReadCAs(merged, configuration.CurrentContext);
        return configuration;
    }

    /// <summary>Reads all CAs of a context's cluster. The library reads only the first one of a bundle.</summary>
    static X509Certificate2Collection ReadCAs(K8SConfiguration file, string context)
    {
        // The library ignores the case of names.
        var names = StringComparer.OrdinalIgnoreCase;
        var name = file.Contexts.First(entry => names.Equals(entry.Name, context)).ContextDetails.Cluster;
        var cluster = file.Clusters.First(entry => names.Equals(entry.Name, name)).ClusterEndpoint;
        var bundle = cluster.CertificateAuthorityData is { Length: > 0 } data
            ? new PemFile("certificate-authority-data", Convert.FromBase64String(data))
            : PemFile.Read(cluster.CertificateAuthority);
        return bundle.Certificates();
    }

    /// <summary>Reads a file, and resolves the paths in it against its own directory.</summary>
    static K8SConfiguration Read(string path)
    {
        var file = KubernetesClientConfiguration.LoadKubeConfig(path);
        foreach (var cluster in (file.Clusters ?? []).Select(entry => entry.ClusterEndpoint))
            cluster?.CertificateAuthority = Resolve(cluster.CertificateAuthority);
        foreach (var user in (file.Users ?? []).Select(entry => entry.UserCredentials))
        {
            user?.ClientCertificate = Resolve(user.ClientCertificate);
            user?.ClientKey = Resolve(user.ClientKey);
        }
        return file;

        string? Resolve(string? relative) =>
            relative is { Length: > 0 } ? Path.GetFullPath(relative, Path.GetDirectoryName(file.FileName)!) : null;
    }
}
