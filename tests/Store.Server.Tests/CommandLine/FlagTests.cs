using Microsoft.Extensions.Logging;
using Store.Config;
using Store.Node.Bootstrap;
using Store.Node.Configuration;
using Store.Telemetry.Logging;
using Xunit;

namespace Store.Server.Tests;

public class FlagTests
{
    static ServerOptions Options(params string[] arguments) => Options(_ => null, arguments);

    static ServerOptions Options(Func<string, string?> environment, params string[] arguments) =>
        Assert.IsType<CommandLine.Serve>(CommandLine.Parse(arguments, environment)).Options;

    static string Error(params string[] arguments) =>
        Assert.IsType<CommandLine.Wrong>(CommandLine.Parse(arguments, _ => null)).Message;

    [Fact]
    public void Nothing_given_means_the_defaults_of_etcd()
    {
        var options = Options();
        Assert.Equal("default", options.Name);
        Assert.Equal("default.etcd", options.DataDirectory);
        Assert.Equal("http://localhost:2379/", Assert.Single(options.ListenClientUrls).ToString());
        Assert.Equal("http://localhost:2380/", Assert.Single(options.ListenPeerUrls).ToString());
        var member = Assert.Single(options.InitialCluster);
        Assert.Equal(("default", "http://localhost:2380"), (member.Name, Assert.Single(member.PeerUrls)));
        Assert.Equal("etcd-cluster", options.InitialClusterToken);
        Assert.Equal((100, 1000), (options.HeartbeatIntervalMs, options.ElectionTimeoutMs));
        Assert.Equal(2L << 30, options.QuotaBytes);
        Assert.Equal(1_572_864, options.RequestBytesMax);
        Assert.Equal(128, options.TxnOperationsMax);
        Assert.Equal(AutoCompactionMode.Off, options.AutoCompactionMode);
        Assert.Equal(TimeSpan.FromSeconds(7), options.RequestTimeout);
    }

    [Theory]
    [InlineData("--name=a")]
    [InlineData("-name=a")]
    [InlineData("--name", "a")]
    [InlineData("-name", "a")]
    public void A_flag_is_taken_in_each_form_of_Go(params string[] arguments) =>
        Assert.Equal("a", Options(arguments).Name);

    [Theory]
    [InlineData(true, "--unsafe-no-fsync")]
    [InlineData(true, "-unsafe-no-fsync")]
    [InlineData(true, "--unsafe-no-fsync=true")]
    [InlineData(true, "--unsafe-no-fsync=1")]
    [InlineData(false, "--unsafe-no-fsync=false")]
    [InlineData(false, "--unsafe-no-fsync=F")]
    public void A_boolean_stands_alone_or_with_a_value(bool expected, string argument) =>
        Assert.Equal(expected, Options(argument).UnsafeNoSync);

    [Theory]
    [InlineData("unknown flag --data-dri; did you mean --data-dir?", "--data-dri", "x")]
    [InlineData("unknown flag --listen-clients-urls; did you mean --listen-client-urls?", "--listen-clients-urls=x")]
    [InlineData("unknown flag --zzzzzzzzzzzzzzzzzzzzzzzzzzz; see --help", "--zzzzzzzzzzzzzzzzzzzzzzzzzzz")]
    [InlineData("'serve' is not a valid flag; see --help", "serve")]
    [InlineData("--name needs a value", "--name")]
    [InlineData("invalid value \"x\" for --heartbeat-interval: expected a whole number", "--heartbeat-interval", "x")]
    [InlineData("invalid value \"maybe\" for --pre-vote: expected true or false", "--pre-vote=maybe")]
    [InlineData(
        "invalid value \"5\" for --grpc-keepalive-timeout: expected a duration such as 500ms, 5s or 1h30m",
        "--grpc-keepalive-timeout=5"
    )]
    [InlineData(
        "--election-timeout[1000ms] should be at least as 5 times as --heartbeat-interval[300ms]",
        "--heartbeat-interval=300"
    )]
    [InlineData(
        "--election-timeout[60000ms] is too long, and should be set less than 50000ms",
        "--election-timeout=60000"
    )]
    [InlineData(
        "--advertise-client-urls is required when --listen-client-urls is set explicitly",
        "--listen-client-urls=http://127.0.0.1:1"
    )]
    [InlineData("--initial-cluster-state must be 'new' or 'existing', not 'old'", "--initial-cluster-state=old")]
    [InlineData(
        "expected IP in URL for binding (http://example.com:1) in --listen-peer-urls",
        "--listen-peer-urls=http://example.com:1"
    )]
    [InlineData("--cert-file and --key-file must both be present[cert: /x, key: ]", "--cert-file", "/x")]
    [InlineData(
        "TLS key/cert (--cert-file, --key-file) must be provided for client url https://127.0.0.1:1 with HTTPS scheme",
        "--listen-client-urls=https://127.0.0.1:1",
        "--advertise-client-urls=https://127.0.0.1:1"
    )]
    [InlineData(
        "TLS key/cert (--peer-cert-file, --peer-key-file) must be provided for peer url https://127.0.0.1:1"
            + " with HTTPS scheme",
        "--listen-peer-urls=https://127.0.0.1:1"
    )]
    [InlineData(
        "--peer-cert-allowed-cn and --peer-cert-allowed-hostname are mutually exclusive; give one of them",
        "--peer-cert-allowed-cn=a",
        "--peer-cert-allowed-hostname=b"
    )]
    [InlineData(
        "unexpected TLS version \"TLS1.1\" for --tls-min-version, must be one of: TLS1.2, TLS1.3",
        "--tls-min-version=TLS1.1"
    )]
    [InlineData(
        "min version (TLS1.3) is greater than max version (TLS1.2)",
        "--tls-min-version=TLS1.3",
        "--tls-max-version=TLS1.2"
    )]
    [InlineData(
        "cipher suites cannot be configured when only TLS1.3 is enabled",
        "--tls-min-version=TLS1.3",
        "--cipher-suites=TLS_AES_128_GCM_SHA256"
    )]
    [InlineData("unexpected TLS cipher suite \"RC4\" in --cipher-suites", "--cipher-suites=RC4")]
    [InlineData(
        "URL address does not have the form \"host:port\": http://127.0.0.1 in --advertise-client-urls",
        "--advertise-client-urls=http://127.0.0.1"
    )]
    [InlineData(
        "TLS key/cert (--cert-file, --key-file) must be provided for client url unixs:///run/s with HTTPS scheme",
        "--listen-client-urls=unixs:///run/s",
        "--advertise-client-urls=unixs:///run/s"
    )]
    [InlineData(
        "'unix://a:b' in --listen-client-urls is not a URL such as unix:///run/store.sock",
        "--listen-client-urls=unix://a:b",
        "--advertise-client-urls=http://127.0.0.1:1"
    )]
    [InlineData("--enable-log-rotation needs a file in --log-outputs", "--enable-log-rotation")]
    [InlineData(
        "invalid value \"much\" for --memory-budget: expected a size such as 512MiB or 2GiB",
        "--memory-budget=much"
    )]
    [InlineData("--memory-budget must be at least 256MiB, not 1KiB", "--memory-budget=1KiB")]
    [InlineData(
        "--log-outputs: 'default' stands alone; name stderr or stdout beside files",
        "--log-outputs=default,/tmp/x"
    )]
    [InlineData(
        "--distributed-tracing-address must be a host and a port such as localhost:4317, not 'http://x'",
        "--enable-distributed-tracing",
        "--distributed-tracing-address=http://x"
    )]
    [InlineData(
        "--auto-compaction-retention must be hours or a duration such as 30m, not 'x'",
        "--auto-compaction-retention=x"
    )]
    [InlineData(
        "--auto-compaction-retention must be a number of revisions in the revision mode, not '1h'",
        "--auto-compaction-mode=revision",
        "--auto-compaction-retention=1h"
    )]
    [InlineData(
        "--grpc-keepalive-interval must be at most 87600h (10 years), not 87601h",
        "--grpc-keepalive-interval=87601h"
    )]
    [InlineData(
        "--proxy readonly is not supported by this version yet (the proxy of v2, which is gone from etcd 3.6:"
            + " start a member, or a proxy of your own); remove the flag",
        "--proxy=readonly"
    )]
    [InlineData(
        "--auto-compaction-retention must be at most 87600h (10 years), not '9223372036854775807'",
        "--auto-compaction-retention=9223372036854775807"
    )]
    [InlineData(
        "--auto-compaction-retention must be at most 87600h (10 years), not '87601h'",
        "--auto-compaction-retention=87601h"
    )]
    [InlineData("--max-request-bytes must be between 1 and 33554432, not 0", "--max-request-bytes=0")]
    [InlineData(
        "--feature-gates: unrecognized feature gate: InitialCorruptChek; did you mean InitialCorruptCheck?",
        "--feature-gates=InitialCorruptChek=true"
    )]
    [InlineData(
        "--feature-gates: invalid value of AllBeta=on; write true or false",
        "--feature-gates=AllAlpha=true,AllBeta=on"
    )]
    public void What_cannot_be_used_is_one_clear_line(string expected, params string[] arguments) =>
        Assert.Equal(expected, Error(arguments));

    [Theory]
    [InlineData("--auto-tls=false")]
    [InlineData("--auth-token=simple")]
    [InlineData("--logger=zap")]
    [InlineData("--enable-pprof")]
    [InlineData("--feature-gates=NonBlockingDefrag=false,PriorityRequest=true")]
    [InlineData("--experimental-initial-corrupt-check=true")]
    public void Flags_that_manifests_pass_and_that_change_nothing_here_are_taken(string argument) => Options(argument);

    [Theory]
    [InlineData(true, false, "--feature-gates=InitialCorruptCheck=1")]
    [InlineData(true, true, "--feature-gates=InitialCorruptCheck=true", "--feature-gates=CompactHashCheck=true")]
    [InlineData(true, false, "--feature-gates=CompactHashCheck=false,AllAlpha=true")]
    [InlineData(false, false, "--feature-gates=AllBeta=true")]
    public void Feature_gates_are_read_as_by_etcd(bool atStart, bool afterCompactions, params string[] arguments)
    {
        var integrity = Options(arguments).Integrity;
        Assert.Equal(
            (atStart, afterCompactions),
            (integrity.AtStart, integrity.AfterCompactionInterval > TimeSpan.Zero)
        );
    }

    [Fact]
    public void ETCD_variables_come_before_STORE_ones()
    {
        var environment = new Dictionary<string, string>
        {
            ["ETCD_NAME"] = "etcd",
            ["STORE_NAME"] = "store",
            ["STORE_DATA_DIR"] = "/data",
        };
        string? Get(string name) => environment.GetValueOrDefault(name);

        Assert.Equal("etcd", Options(Get).Name);
        environment.Remove("ETCD_NAME");
        Assert.Equal("store", Options(Get).Name);
        Assert.Equal("/data", Options(Get).DataDirectory);
    }

    [Theory]
    [InlineData("ETCD_NAME", "--name=flag")]
    [InlineData("STORE_NAME", "--name=flag")]
    [InlineData("ETCD_EXPERIMENTAL_CORRUPT_CHECK_TIME", "--corrupt-check-time=1h")]
    public void A_setting_with_a_variable_and_a_flag_is_refused_as_by_etcd(string variable, string argument) =>
        Assert.Equal(
            "conflicting environment variable is shadowed by corresponding command-line flag (either unset"
                + $" environment variable or disable flag): {variable}",
            Assert
                .IsType<CommandLine.Wrong>(CommandLine.Parse([argument], name => name == variable ? "1h" : null))
                .Message
        );

    /// <summary>etcd starts with each of them.</summary>
    [Theory]
    [InlineData("--log-outputs=systemd/journal", "lines go to standard error")]
    [InlineData("--log-outputs=stderr,systemd/journal", "lines go to standard error")]
    [InlineData("--enable-v2=true", "there is no v2 API here")]
    [InlineData("--enable-v2", "there is no v2 API here")]
    public void What_etcd_has_and_the_store_has_not_keeps_no_member_from_starting(string argument, string notice)
    {
        var options = Options(argument);
        Assert.Contains(notice, Assert.Single(options.Notices), StringComparison.Ordinal);
        Assert.DoesNotContain(options.Log.Outputs, LogOptions.IsFile);
        Assert.Single(options.Log.Outputs);
    }

    [Theory]
    [InlineData(600_000, "--watch-progress-notify-interval=0s")]
    [InlineData(600_000, "--watch-progress-notify-interval=-1s")]
    [InlineData(100, "--watch-progress-notify-interval=10ms")]
    [InlineData(5_000, "--experimental-watch-progress-notify-interval=5s")]
    public void An_interval_of_progress_that_is_too_short_is_raised(int milliseconds, string argument)
    {
        var options = Options(argument);
        Assert.Equal(TimeSpan.FromMilliseconds(milliseconds), options.WatchProgressInterval);
        Assert.Equal(
            milliseconds == 100
                ? ["--watch-progress-notify-interval 10ms is raised to 100ms, the least that there is"]
                : [],
            options.Notices
        );
    }

    [Fact]
    public void Requests_that_members_could_not_pass_on_are_not_taken()
    {
        var options = Options("--max-request-bytes=104857600");
        Assert.Equal(32 << 20, options.RequestBytesMax);
        Assert.Equal(
            "--max-request-bytes 104857600 is lowered to 33554432, the most that there is",
            Assert.Single(options.Notices)
        );
    }

    [Theory]
    [InlineData("INFO", LogLevel.Information)]
    [InlineData("Warn", LogLevel.Warning)]
    [InlineData("", LogLevel.Information)]
    public void A_level_of_the_log_is_taken_in_any_case(string level, LogLevel expected) =>
        Assert.Equal(expected, Options("--log-level=" + level).Log.Level);

    /// <summary>.NET's timers throw from 49.7 days on.</summary>
    [Fact]
    public void A_period_that_no_timer_takes_is_lowered()
    {
        const string most = "is lowered to 720h0m0s, the most that there is";
        var options = Options("--watch-progress-notify-interval=8760h", "--corrupt-check-time=8760h");
        Assert.Equal(
            (TimeSpan.FromDays(30), TimeSpan.FromDays(30)),
            (options.WatchProgressInterval, options.Integrity.Interval)
        );
        Assert.Equal(
            [$"--watch-progress-notify-interval 8760h {most}", $"--corrupt-check-time 8760h {most}"],
            options.Notices
        );
    }

    [Theory]
    [InlineData("--grpc-keepalive-interval=500ms", 1, 20)]
    [InlineData("--grpc-keepalive-timeout=500ms", 7200, 1)]
    [InlineData("--grpc-keepalive-timeout=0s", -1, 1)]
    [InlineData("--grpc-keepalive-interval=-1s", -1, 20)]
    public void Pings_are_as_frequent_as_they_can_be_or_off(string argument, int interval, int timeout)
    {
        var options = Options(argument);
        Assert.Equal(
            (interval, timeout),
            (
                options.KeepAliveInterval == Timeout.InfiniteTimeSpan
                    ? -1
                    : (int)options.KeepAliveInterval.TotalSeconds,
                (int)options.KeepAliveTimeout.TotalSeconds
            )
        );
    }

    [Theory]
    [InlineData("--bcrypt-cost=99")]
    [InlineData("--max-concurrent-streams=0")]
    [InlineData("--snapshot-count=0")]
    public void Numbers_for_which_etcd_takes_its_default_give_ours(string argument)
    {
        var options = Options(argument);
        Assert.Equal((10, 10_000), (options.BcryptCost, options.StreamsPerConnectionMax));
    }

    [Theory]
    [InlineData("--corrupt-check-time=2h", "--experimental-corrupt-check-time=1h")]
    [InlineData("--experimental-corrupt-check-time=1h", "--corrupt-check-time=2h")]
    public void Where_both_names_of_a_flag_are_given_the_new_one_counts(params string[] arguments) =>
        Assert.Equal(TimeSpan.FromHours(2), Options(arguments).Integrity.Interval);

    [Fact]
    public void A_bad_variable_is_named_in_the_error()
    {
        var wrong = Assert.IsType<CommandLine.Wrong>(
            CommandLine.Parse([], name => name == "ETCD_MAX_TXN_OPS" ? "many" : null)
        );
        Assert.Equal("invalid value \"many\" for ETCD_MAX_TXN_OPS: expected a whole number", wrong.Message);
    }

    /// <summary>With its data a member starts whatever the list says, as in etcd.</summary>
    [Theory]
    [InlineData(
        "couldn't find local name \"default\" in the initial cluster configuration; add"
            + " default=http://localhost:2380 to --initial-cluster, or set --name",
        "a=http://127.0.0.1:2380"
    )]
    [InlineData("--initial-cluster must be name=url,..., 'a' is not", "default=http://localhost:2380,a")]
    [InlineData(
        "URL must not contain a path: http://localhost:2380/ in --initial-cluster",
        "default=http://localhost:2380/"
    )]
    public void A_list_of_members_that_cannot_be_used_matters_at_the_first_start_alone(string expected, string list)
    {
        var options = Options("--initial-cluster=" + list);
        Assert.Equal(expected, Assert.Throws<BootException>(() => InitialMembership.Of(options)).Message);
    }

    [Fact]
    public void A_cluster_is_read_in_name_order_with_all_urls_of_a_name()
    {
        var options = Options(
            "--name=b",
            "--initial-cluster=b=http://127.0.0.1:2,a=http://127.0.0.1:1,b=http://127.0.0.2:2",
            "--initial-advertise-peer-urls=http://127.0.0.1:2,http://127.0.0.2:2"
        );
        Assert.Equal(["a", "b"], options.InitialCluster.Select(m => m.Name));
        Assert.Equal(["http://127.0.0.1:2", "http://127.0.0.2:2"], options.InitialCluster[1].PeerUrls);
    }

    /// <summary>As in Cilium's manifest, whose pods have an address of either family.</summary>
    [Fact]
    public void An_address_of_IPv4_may_stand_in_brackets()
    {
        var options = Options(
            "--listen-client-urls=http://127.0.0.1:2379,http://[10.0.0.1]:2379",
            "--advertise-client-urls=http://[10.0.0.1]:2379,http://[fd00::1]:2379",
            "--listen-metrics-urls=http://[10.0.0.1]:9963"
        );
        Assert.Equal(["http://10.0.0.1:2379", "http://[fd00::1]:2379"], options.AdvertiseClientUrls);
        Assert.Equal("10.0.0.1", Assert.Single(options.ListenMetricsUrls).Host);
    }

    [Fact]
    public void A_path_that_is_too_long_for_a_socket_is_one_clear_line()
    {
        var url = "unix:///" + new string('s', 107);
        Assert.Equal(
            $"the path of {url} in --listen-client-urls is too long: that of a socket has at most 107 bytes",
            Error($"--listen-client-urls={url}", $"--advertise-client-urls={url}")
        );
    }

    /// <summary>As `etcdctl member add` prints the list while another new member has not started yet.</summary>
    [Fact]
    public void Members_of_a_running_cluster_may_have_no_name_yet()
    {
        const string list = "--initial-cluster=a=http://127.0.0.1:1,=http://127.0.0.1:2,b=http://127.0.0.1:3";
        var options = Options("--name=b", "--initial-cluster-state=existing", list);
        Assert.Null(options.InitialClusterFlaw);
        Assert.Equal(["", "a", "b"], options.InitialCluster.Select(member => member.Name));
        Assert.Equal(
            "--initial-cluster must be name=url,..., '=http://127.0.0.1:2' is not",
            Options("--name=b", list).InitialClusterFlaw
        );
    }

    [Theory]
    [InlineData(AutoCompactionMode.Periodic, 3_600, 0, "--auto-compaction-retention=1")]
    [InlineData(AutoCompactionMode.Periodic, 1_800, 0, "--auto-compaction-retention=30m")]
    [InlineData(AutoCompactionMode.Off, 0, 0, "--auto-compaction-retention=0")]
    [InlineData(
        AutoCompactionMode.Revision,
        0,
        1000,
        "--auto-compaction-mode=revision",
        "--auto-compaction-retention=1000"
    )]
    public void Retention_is_hours_a_duration_or_a_count(
        AutoCompactionMode mode,
        int seconds,
        long revisions,
        params string[] arguments
    )
    {
        var options = Options(arguments);
        Assert.Equal(
            (mode, TimeSpan.FromSeconds(seconds), revisions),
            (options.AutoCompactionMode, options.AutoCompactionPeriod, options.AutoCompactionRevisions)
        );
    }

    [Fact]
    public void No_keepalive_interval_means_no_pings() =>
        Assert.Equal(Timeout.InfiniteTimeSpan, Options("--grpc-keepalive-interval=0s").KeepAliveInterval);

    [Theory]
    [InlineData("--snapshot-catchup-entries=7")]
    [InlineData("--experimental-snapshot-catchup-entries=7")]
    public void The_old_name_of_the_catch_up_entries_is_heard_like_the_new_one(string argument) =>
        Assert.Equal(7, Options(argument).SnapshotCatchUpEntries);

    [Theory]
    [InlineData("1h30m", 5_400_000)]
    [InlineData("1.5s", 1_500)]
    [InlineData("100ms", 100)]
    [InlineData("0", 0)]
    [InlineData("-5s", -5_000)]
    [InlineData("2h0m0s", 7_200_000)]
    [InlineData("5", null)]
    [InlineData("s", null)]
    [InlineData("1x", null)]
    [InlineData("", null)]
    public void Durations_are_read_as_Go_reads_them(string text, int? milliseconds) =>
        Assert.Equal(milliseconds, (int?)GoDuration.Parse(text)?.TotalMilliseconds);

    [Theory]
    [InlineData("0", "0s")]
    [InlineData("90m", "1h30m0s")]
    [InlineData("90s", "1m30s")]
    [InlineData("1500ms", "1.5s")]
    [InlineData("100ms", "100ms")]
    [InlineData("20us", "20µs")]
    [InlineData("-5s", "-5s")]
    public void Durations_are_written_as_Go_writes_them(string given, string expected) =>
        Assert.Equal(expected, GoDuration.Format(GoDuration.Parse(given)!.Value));

    [Theory]
    [InlineData("--version")]
    [InlineData("-version")]
    public void The_version_starts_with_etcds_line(string argument)
    {
        var text = Assert.IsType<CommandLine.Print>(CommandLine.Parse([argument], _ => null)).Text;
        Assert.Matches(@"^etcd Version: 3\.7\.\d+\n", text);
        Assert.Contains("\nStore Version: ", text, StringComparison.Ordinal);
        Assert.EndsWith($"\nRuntime: .NET {Environment.Version}", text, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("--help")]
    [InlineData("-h")]
    public void Help_names_the_flags(string argument) =>
        Assert.Contains(
            "--initial-cluster-token 'etcd-cluster'",
            Assert.IsType<CommandLine.Help>(CommandLine.Parse([argument], _ => null)).Flags,
            StringComparison.Ordinal
        );

    [Fact]
    public void Every_default_is_a_valid_value_of_its_kind() => Assert.All(FlagTable.All, flag => Assert.True(
                flag.Kind switch
                {
                    FlagKind.Boolean => FlagSyntax.Boolean(flag.Default) is not null,
                    FlagKind.Number => FlagSyntax.Number(flag.Default) is not null,
                    FlagKind.Duration => GoDuration.Parse(flag.Default) is not null,
                    FlagKind.Size => FlagSyntax.Size(flag.Default) is not null,
                    _ => true,
                },
                flag.Name
            ));
}
