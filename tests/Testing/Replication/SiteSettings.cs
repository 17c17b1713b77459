namespace Testing;

/// <summary>Makes loopback clusters the sites a, b, c and so on, from the next start of their members.</summary>
public static class SiteSettings
{
    public static string NameOf(int index) => $"{(char)('a' + index)}";

    public static string CredentialsOf(LoopbackCluster cluster) => Path.Combine(cluster.DirectoryPath, "sites");

    /// <param name="clusters">With more than two, all must use the same CA.</param>
    /// <param name="urlOf">
    /// Returns the URL at which the other sites reach a member. The default is its client URL.
    /// </param>
    public static void Apply(IReadOnlyList<LoopbackCluster> clusters, Func<MemberProcess, string>? urlOf = null)
    {
        var key = $"{Guid.NewGuid():n}";
        var sites = clusters.SelectMany(
            (cluster, index) =>
                cluster.Members.Select(member => $"{NameOf(index)}={urlOf?.Invoke(member) ?? member.ClientUrl}")
        );
        foreach (var (index, cluster) in clusters.Index())
        {
            var directory = Directory.CreateDirectory(CredentialsOf(cluster)).FullName;
            File.WriteAllText(Path.Combine(directory, "replication.key"), key);
            if (clusters[(index + 1) % clusters.Count].Certificates is { } other)
            {
                other.IssueClient("link");
                File.Copy(other.ClientFiles.CA, Path.Combine(directory, "ca.crt"));
                File.Copy(other.Files["link.crt"], Path.Combine(directory, "tls.crt"));
                File.Copy(other.Files["link.key"], Path.Combine(directory, "tls.key"));
            }
            foreach (var member in cluster.Members)
            {
                member.Environment["STORE_SITES"] = string.Join(',', sites);
                member.Environment["STORE_SITE"] = NameOf(index);
                member.Environment["STORE_REPLICATION_CREDENTIALS_DIR"] = directory;
            }
        }
    }
}
