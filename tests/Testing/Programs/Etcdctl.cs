namespace Testing;

/// <summary>Runs the etcdctl versions that are tested against both servers.</summary>
public static class Etcdctl
{
    /// <param name="certificates">The files for --cacert, --cert and --key, or <c>null</c> for plaintext.</param>
    /// <param name="timeoutFactor">The factor by which to extend the run time of a watch command.</param>
    public static Task<ShellResult> RunAsync(
        string version,
        string endpoints,
        IReadOnlyList<string> arguments,
        string? input = null,
        ClusterCertificates? certificates = null,
        int timeoutFactor = 1
    )
    {
        // On a busy machine, a command may exceed etcdctl's default timeout of five seconds.
        string[] common = ["--command-timeout=30s", "--dial-timeout=30s", .. certificates?.EtcdctlFlags ?? []];
        var environment = new Dictionary<string, string>(StringComparer.Ordinal)
        {
            ["ETCDCTL_API"] = "3",
            ["ETCDCTL_ENDPOINTS"] = endpoints,
        };
        if (!arguments.Contains("watch"))
            return Shell.RunAsync(
                Binaries.EtcdctlOf(version),
                [.. common, .. arguments],
                environment,
                TimeSpan.FromSeconds(100),
                input
            );
        // A watch command runs until it is killed. With --user, it needs more time, because password verification is
        // deliberately slow.
        var seconds = timeoutFactor * (arguments.Contains("--user") ? 3 : 2);
        return Shell.RunAsync(
            "timeout",
            ["--preserve-status", "-s", "KILL", $"{seconds}", Binaries.EtcdctlOf(version), .. common, .. arguments],
            environment,
            TimeSpan.FromSeconds(seconds + 20),
            input
        );
    }
}
