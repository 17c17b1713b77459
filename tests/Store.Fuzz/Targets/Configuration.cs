using Store.Client.Times;
using Store.Config;

namespace Store.Fuzz;

/// <summary>Fuzzes the YAML parser for --config-file.</summary>
sealed class ConfigFiles : Parser
{
    public override IEnumerable<string> Tokens =>
        [
            .. FlagTable.Settings.Select(flag => $"\n{flag.Name}: "),
            "&a ",
            "*a",
            "!!str ",
            "<<: ",
            "---\n",
            "? ",
            "|\n ",
        ];

    /// <summary>
    /// Returns a higher limit, because each unknown key is compared with every flag to suggest the closest match.
    /// </summary>
    public override long MaxAllocatedBytes(int inputBytes) => (8 << 20) + 65_536L * inputBytes;

    public override IEnumerable<byte[]> Seeds() =>
        [
            Utf8(
                """
                name: &name 'a'
                quota-backend-bytes: 8.589934592e+09
                grpc-keepalive-timeout: 20000000000
                enable-pprof: yes
                log-outputs: [stderr, *name]
                client-transport-security:
                  auto-tls: false
                discovery-config: {client: {auth: {username: "a\u0041"}}}
                unknown: |
                  text
                """
            ),
        ];

    public override void Run(byte[] input) =>
        _ = CommandLine.Parse(["--config-file", Scratch.Write("config.yaml", input)], _ => null);
}

/// <summary>Fuzzes the command-line parser. The input contains a member's flags, separated by zero bytes.</summary>
sealed class Flags : Parser
{
    public override IEnumerable<string> Tokens =>
        [
            .. FlagTable.Settings.Select(flag => $"\0--{flag.Name}="),
            "9223372036854775807",
            "99999999h",
            "9999TiB",
            "-1",
        ];

    public override IEnumerable<byte[]> Seeds() =>
        [
            .. FlagTable.All.Select(flag => Utf8($"--{flag.Name}={flag.Default}")),
            Utf8(
                "--name=a\0--initial-cluster=a=http://[::1]:1,b=unix://b:2\0"
                    + "--initial-advertise-peer-urls=http://[::1]:1"
            ),
            Utf8("--auth-token=jwt,sign-method=HS256,priv-key=key,ttl=10m"),
            Utf8("--auto-compaction-mode=periodic\0--auto-compaction-retention=1h30m"),
            Utf8(
                "--feature-gates=InitialCorruptCheck=true\0--cors=http://a:1,*\0--cipher-suites=TLS_AES_128_GCM_SHA256"
            ),
            Utf8(
                "--enable-log-rotation\0--log-outputs=a.log\0"
                    + "--log-rotation-config-json={\"maxsize\":1,\"compress\":true}"
            ),
        ];

    public override void Run(byte[] input) => _ = CommandLine.Parse(Text(input).Split('\0'), _ => null);
}

/// <summary>Fuzzes the parser for the revision, age or time in <c>store restore --at</c>.</summary>
sealed class TimeExpressions : Parser
{
    public override IEnumerable<byte[]> Seeds() =>
        "48212 1h30m 1.5µs 2d 20:34 2026-11-27 2026-11-27T20:34:00.5+01:00 0001-01-01T00:00Z".Split(' ').Select(Utf8);

    public override void Run(byte[] input)
    {
        _ = PointInTimeSyntax.Matches(Text(input));
        try
        {
            PointInTimeSyntax.Parse(Text(input), DateTimeOffset.UnixEpoch, LocalZone.Fixed(TimeSpan.Zero), out _);
        }
        catch (FormatException)
        {
            // The command reports this as invalid input.
        }
    }
}
