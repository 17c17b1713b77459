namespace Testing;

/// <summary>Starts a store that is the only member of its cluster.</summary>
public sealed partial class MemberProcess
{
    bool OwnsDirectory { get; init; }

    /// <summary>Starts the member and waits until it serves clients. Disposing it deletes its directory.</summary>
    /// <param name="flags">Additional flags. If they configure a certificate, the client URL uses https.</param>
    public static Task<MemberProcess> StartSingleAsync(params string[] flags) => StartSingleWithAsync([], flags);

    /// <summary>Starts the member as <see cref="StartSingleAsync"/> does, with additional variables.</summary>
    public static async Task<MemberProcess> StartSingleWithAsync(
        (string Name, string Value)[] environment,
        params string[] flags
    )
    {
        var member = CreateSingle(flags);
        foreach (var (name, value) in environment)
            member.Environment[name] = value;
        try
        {
            member.Start();
            await member.WaitForLogAsync("ready to serve client requests");
            return member;
        }
        catch
        {
            await member.DisposeAsync();
            throw;
        }
    }

    static MemberProcess CreateSingle(string[] flags)
    {
        var directory = Directory.CreateTempSubdirectory("store-test-").FullName;
        var (clientPort, peerPort) = (Ports.Allocate(), Ports.Allocate());
        var hasTls = flags.Any(flag =>
            flag.StartsWith("--cert-file", StringComparison.Ordinal) || flag == "--auto-tls"
        );
        var url = $"{(hasTls ? "https" : "http")}://127.0.0.1:{clientPort}";
        string[] arguments =
        [
            "--name=one",
            $"--data-dir={Path.Combine(directory, "data")}",
            $"--listen-client-urls={url}",
            $"--advertise-client-urls={url}",
            $"--listen-peer-urls=http://127.0.0.1:{peerPort}",
            $"--initial-advertise-peer-urls=http://127.0.0.1:{peerPort}",
            .. flags,
        ];
        return new(Product.Store, "one", directory, clientPort, peerPort, arguments)
        {
            ClientUrl = url,
            OwnsDirectory = true,
        };
    }
}
