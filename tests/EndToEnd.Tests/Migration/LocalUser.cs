namespace EndToEnd.Tests;

/// <summary>Runs programs as another user of this host, which requires root.</summary>
sealed class LocalUser(int id)
{
    /// <summary>A user that no member trusts.</summary>
    public static readonly LocalUser Other = new(64_001);

    public int Id => id;

    /// <summary>The capability lets the user run programs from a checkout that only root can read.</summary>
    string[] Switch =>
        [
            $"--reuid={id}",
            $"--regid={id}",
            "--clear-groups",
            "--inh-caps=+dac_override",
            "--ambient-caps=+dac_override",
        ];

    public Task<ShellResult> RunAsync(string program, params string[] arguments) =>
        Shell.RunAsync("setpriv", [.. Switch, program, .. arguments], null, Wait.DefaultTimeout);

    public Task<ShellResult> EtcdctlAsync(string endpoint, params string[] arguments) =>
        RunAsync(Binaries.Etcdctl, [.. EtcdctlFlags(endpoint), .. arguments]);

    /// <summary>Reads the key <c>first</c> as a shadow or a standby serves it.</summary>
    public Task<ShellResult> ReadAsync(string endpoint, params string[] flags) =>
        EtcdctlAsync(endpoint, ["get", "first", "--consistency=s", .. flags]);

    public Task UntilAdmittedAsync(string endpoint, params string[] flags) =>
        Wait.ForAsync(() => ReadAsync(endpoint, flags), read => read.ExitCode == 0);

    public Task UntilDeniedAsync(string endpoint) => Wait.ForAsync(() => ReadAsync(endpoint), IsDenied);

    /// <summary>Starts to watch all keys from the first revision.</summary>
    public LoggedProcess Watch(string endpoint) =>
        new(
            "etcdctl watch",
            new("setpriv", [.. Switch, Binaries.Etcdctl, .. EtcdctlFlags(endpoint), "watch", "", "--prefix", "--rev=1"])
        );

    /// <summary>Returns the command line that runs a program as this user.</summary>
    public string CommandFor(string program) => $"setpriv {string.Join(' ', Switch)} '{program}'";

    public static bool IsDenied(ShellResult result) =>
        result.ExitCode != 0 && $"{result}".Contains("permission denied", StringComparison.Ordinal);

    static string[] EtcdctlFlags(string endpoint) =>
        [$"--endpoints={endpoint}", "--command-timeout=30s", "--dial-timeout=30s"];
}
