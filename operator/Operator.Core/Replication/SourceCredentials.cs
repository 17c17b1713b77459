using k8s.Models;
using Operator.Api;
using Operator.Core.Model;

namespace Operator.Core.Replication;

/// <summary>The credential files of spec.replication.source, by the names that the store expects.</summary>
/// <param name="Version">
/// Changes with the source and with its Secrets. The store returns it with the link, so the operator needs no record of
/// what it has sent. It is derived from resource versions, because a hash of a password could be attacked offline.
/// </param>
public sealed record SourceCredentials(IReadOnlyDictionary<string, byte[]> Files, string Version)
{
    const string Password = "password";

    static readonly string[] ClusterKeys = ["ca.crt", "tls.crt", "tls.key", "username", Password];

    /// <summary>The entries of a Secret, of which at least one must exist.</summary>
    sealed record Reference(string Secret, IReadOnlyList<(string Key, string File)> Entries);

    /// <summary>Returns the Secrets to read. The spec must have a source.</summary>
    public static IEnumerable<string> SecretNames(StoreClusterSpec spec) =>
        References(spec).Select(reference => reference.Secret).Distinct(StringComparer.Ordinal);

    /// <summary>Returns either the credentials or an error.</summary>
    /// <param name="secrets">The Secrets that exist, by name.</param>
    public static (SourceCredentials? Credentials, Decision.Decline? Error) Read(
        StoreClusterSpec spec,
        IReadOnlyDictionary<string, V1Secret> secrets
    )
    {
        var files = new Dictionary<string, byte[]>(StringComparer.Ordinal);
        var versions = new List<string>();
        foreach (var (name, entries) in References(spec))
        {
            if (entries.All(entry => files.ContainsKey(entry.File)))
                continue;
            var keys = string.Join(", ", entries.Select(entry => entry.Key));
            if (!secrets.TryGetValue(name, out var secret))
                return (null, Error(Reason.SecretMissing, name, $"does not exist; create it (keys: {keys})"));
            var found = entries.Where(entry => secret.Data?.ContainsKey(entry.Key) == true).ToList();
            if (found.Count == 0)
                return (null, Error(Reason.SecretInvalid, name, $"has no usable key; add one of: {keys}"));
            foreach (var (key, file) in found)
                files[file] = secret.Data![key];
            versions.Add($"{secret.Uid()}@{secret.ResourceVersion()}/{keys}");
        }

        var source = spec.Replication!.Source!;
        if (source.Backup?.Azure?.Account is { } account)
            files["account-name"] = System.Text.Encoding.UTF8.GetBytes(account);
        var version = Fingerprint.Of($"{Fingerprint.Of(source)} {string.Join(' ', versions)}");
        return (new SourceCredentials(files, version), null);
    }

    static Decision.Decline Error(Reason reason, string secret, string problem) =>
        new(reason, $"Secret {secret}, which spec.replication.source needs, {problem}");

    static IEnumerable<Reference> References(StoreClusterSpec spec)
    {
        static Reference Entries(LocalReference secret, IEnumerable<string> keys) =>
            new(secret.Name, [.. keys.Select(key => (key, key))]);
        var source = spec.Replication!.Source!;
        if (source.CredentialsSecret is { } cluster)
            yield return Entries(cluster, ClusterKeys);
        // Both clusters have the same users, so this cluster's root password is also the source's.
        if (source.Backup is null && spec.Auth?.RootSecret is { } root)
            yield return new Reference(root.Name, [(root.Key, Password)]);
        if (source.Backup?.S3?.CredentialsSecret is { } s3)
            yield return Entries(s3, S3TargetSpec.CredentialKeys);
        if (source.Backup?.Azure?.CredentialsSecret is { } azure)
            yield return Entries(azure, AzureTargetSpec.CredentialKeys);
        if (source.Backup?.S3?.CASecret is { } ca)
            yield return new Reference(ca.Name, [(ca.Key, "ca.crt")]);
        if (source.EncryptionKeySecret is { } encryption)
            yield return new Reference(encryption.Name, [(encryption.Key, "encryption.key")]);
    }
}
