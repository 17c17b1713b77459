using Xunit;

namespace Testing;

/// <summary>Runs the browser scripts in EndToEnd.Tests/Console, which save their screenshots under out/.</summary>
public static class BrowserStory
{
    /// <param name="script">The file name, such as visit.js.</param>
    /// <param name="store">The client URL of a member.</param>
    /// <param name="link">The link of a running <c>store console</c>.</param>
    /// <param name="certificates">The CA that the browser trusts, and the client certificate that it presents.</param>
    public static async Task RunAsync(
        string script,
        string store,
        string? link = null,
        ClusterCertificates? certificates = null
    )
    {
        var token = TestContext.Current.CancellationToken;
        var directory = await NodeProgram.InstallAsync(
            "EndToEnd.Tests/Console",
            token,
            link is null ? "console" : "console-proxy"
        );
        string[] all = [Path.Combine(directory, script), store, directory, link ?? ""];
        var environment = new Dictionary<string, string>(StringComparer.Ordinal);
        if (certificates?.ClientFiles is var (ca, certificate, key))
            (environment["STORE_CA"], environment["STORE_CERT"], environment["STORE_KEY"]) = (ca, certificate, key);
        (
            await Shell.RunAsync("node", all, environment, TimeSpan.FromMinutes(15), cancellationToken: token)
        ).Succeeded();
    }
}
