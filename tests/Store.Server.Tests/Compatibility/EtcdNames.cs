namespace Store.Server.Tests;

/// <summary>
/// Reads the lists of etcd's flags, metrics and log messages in this directory. Each line contains one name, optionally
/// followed by a tab and the reason why the store omits it. Lines that start with '#' are comments.
/// </summary>
static class EtcdNames
{
    public static IEnumerable<(string Name, string Reason)> Read(string file) =>
        File.ReadLines(Path.Combine(Repository.Root, "tests", "Store.Server.Tests", "Compatibility", file))
            .Where(line => line.Length > 0 && line[0] != '#')
            .Select(line => line.Split('\t') is [var name, var reason] ? (name, reason) : (line, ""));
}
