using Microsoft.Extensions.Logging;
using Store.Config;
using Store.Node.Bootstrap;
using Store.Node.Configuration;
using Store.Protocol;
using Store.Telemetry.Logging;
using Xunit;

namespace Store.Server.Tests;

public class FlagTests
{
    static ServerOptions Options(params string[] arguments) => Options(_ => null, arguments);

    static ServerOptions Options(Func<string, string?> environment, params string[] arguments) =>
        Assert.IsType<CommandLine.Serve>(CommandLine.Parse(arguments, environment)).Options;

    static string Error(params string[] arguments) =>
        Assert.IsType<CommandLine.Invalid>(CommandLine.Parse(arguments, _ => null)).Message;

    [Fact]
    public void The_defaults_match_the_defaults_of_etcd()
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
        Assert.Equal(1_572_864, options.MaxRequestBytes);
        Assert.Equal(128, options.MaxTxnOperations);
        Assert.Equal(AutoCompactionMode.Off, options.AutoCompactionMode);
        Assert.Equal(TimeSpan.FromSeconds(7), options.RequestTimeout);
    }

    [Theory]
    [InlineData("--name=a")]
    [InlineData("-name=a")]
    [InlineData("--name", "a")]
    [InlineData("-name", "a")]
    public void A_flag_is_accepted_in_every_form_that_the_Go_flag_package_accepts(params string[] arguments) =>
        Assert.Equal("a", Options(arguments).Name);

    [Theory]
    [InlineData(true, "--unsafe-no-fsync")]
    [InlineData(true, "-unsafe-no-fsync")]
    [InlineData(true, "--unsafe-no-fsync=true")]
    [InlineData(true, "--unsafe-no-fsync=1")]
    [InlineData(false, "--unsafe-no-fsync=false")]
    [InlineData(false, "--unsafe-no-fsync=F")]
    public void A_boolean_flag_is_accepted_with_or_without_a_value(bool expected, string argument) =>
        Assert.Equal(expected, Options(argument).UnsafeNoSync);

    [Theory]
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
    public void Flags_that_etcd_rejects_produce_the_error_message_of_etcd(string expected, params string[] arguments) =>
        Assert.Equal(expected, Error(arguments));

    [Theory]
    [InlineData("--data-dri", "did you mean --data-dir?", "--data-dri", "x")]
    [InlineData("--listen-clients-urls", "did you mean --listen-client-urls?", "--listen-clients-urls=x")]
    [InlineData("--zzzzzzzzzzzzzzzzzzzzzzzzzzz", "see --help", "--zzzzzzzzzzzzzzzzzzzzzzzzzzz")]
    [InlineData("'serve'", "not a valid flag", "serve")]
    [InlineData("--name", "requires a value", "--name")]
    [InlineData("\"x\" for --heartbeat-interval", "integer", "--heartbeat-interval", "x")]
    [InlineData("\"maybe\" for --pre-vote", "true or false", "--pre-vote=maybe")]
    [InlineData("\"5\" for --grpc-keepalive-timeout", "duration", "--grpc-keepalive-timeout=5")]
    [InlineData("--initial-cluster-state", "'new' or 'existing', not 'old'", "--initial-cluster-state=old")]
    [InlineData(
        "--peer-cert-allowed-cn and --peer-cert-allowed-hostname",
        "mutually exclusive",
        "--peer-cert-allowed-cn=a",
        "--peer-cert-allowed-hostname=b"
    )]
    [InlineData(
        "'unix://a:b' in --listen-client-urls",
        "unix:///run/store.sock",
        "--listen-client-urls=unix://a:b",
        "--advertise-client-urls=http://127.0.0.1:1"
    )]
    [InlineData("--enable-log-rotation", "--log-outputs", "--enable-log-rotation")]
    [InlineData("\"much\" for --memory-budget", "size", "--memory-budget=much")]
    [InlineData("--memory-budget", "256MiB, not 1KiB", "--memory-budget=1KiB")]
    [InlineData("--log-outputs", "'default'", "--log-outputs=default,/tmp/x")]
    [InlineData(
        "--distributed-tracing-address",
        "not 'http://x'",
        "--enable-distributed-tracing",
        "--distributed-tracing-address=http://x"
    )]
    [InlineData("--auto-compaction-retention", "30m, not 'x'", "--auto-compaction-retention=x")]
    [InlineData(
        "--auto-compaction-retention",
        "revision mode, not '1h'",
        "--auto-compaction-mode=revision",
        "--auto-compaction-retention=1h"
    )]
    [InlineData("--grpc-keepalive-interval", "87600h (10 years), not 87601h", "--grpc-keepalive-interval=87601h")]
    [InlineData("--proxy readonly", "not supported", "--proxy=readonly")]
    [InlineData(
        "--auto-compaction-retention",
        "87600h (10 years), not '9223372036854775807'",
        "--auto-compaction-retention=9223372036854775807"
    )]
    [InlineData("--auto-compaction-retention", "87600h (10 years), not '87601h'", "--auto-compaction-retention=87601h")]
    [InlineData("--max-request-bytes", "1 and 33554432, not 0", "--max-request-bytes=0")]
    [InlineData(
        "--feature-gates: unrecognized feature gate: InitialCorruptChek",
        "did you mean InitialCorruptCheck?",
        "--feature-gates=InitialCorruptChek=true"
    )]
    [InlineData(
        "--feature-gates: invalid value of AllBeta=on",
        "true or false",
        "--feature-gates=AllAlpha=true,AllBeta=on"
    )]
    public void An_invalid_flag_produces_a_single_line_error(string subject, string detail, params string[] arguments)
    {
        var message = Error(arguments);
        Assert.Contains(subject, message, StringComparison.Ordinal);
        Assert.Contains(detail, message, StringComparison.Ordinal);
        Assert.DoesNotContain('\n', message);
    }

    [Theory]
    [InlineData("--auto-tls=false")]
    [InlineData("--auth-token=simple")]
    [InlineData("--logger=zap")]
    [InlineData("--enable-pprof")]
    [InlineData("--feature-gates=NonBlockingDefrag=false,PriorityRequest=true")]
    [InlineData("--experimental-initial-corrupt-check=true")]
    public void Flags_that_are_common_in_manifests_but_have_no_effect_are_accepted(string argument) =>
        Options(argument);

    [Theory]
    [InlineData(true, false, "--feature-gates=InitialCorruptCheck=1")]
    [InlineData(true, true, "--feature-gates=InitialCorruptCheck=true", "--feature-gates=CompactHashCheck=true")]
    [InlineData(true, false, "--feature-gates=CompactHashCheck=false,AllAlpha=true")]
    [InlineData(false, false, "--feature-gates=AllBeta=true")]
    public void Feature_gates_are_parsed_as_in_etcd(bool atStart, bool afterCompactions, params string[] arguments)
    {
        var integrity = Options(arguments).Integrity;
        Assert.Equal(
            (atStart, afterCompactions),
            (integrity.AtStart, integrity.AfterCompactionInterval > TimeSpan.Zero)
        );
    }

    [Fact]
    public void ETCD_variables_take_precedence_over_STORE_variables()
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
    public void Setting_both_a_flag_and_its_environment_variable_is_rejected_as_in_etcd(
        string variable,
        string argument
    ) =>
        Assert.Equal(
            "conflicting environment variable is shadowed by corresponding command-line flag (either unset"
                + $" environment variable or disable flag): {variable}",
            Assert
                .IsType<CommandLine.Invalid>(CommandLine.Parse([argument], name => name == variable ? "1h" : null))
                .Message
        );

    /// <summary>etcd starts successfully with each of these flags.</summary>
    [Theory]
    [InlineData("--log-outputs=systemd/journal", "standard error")]
    [InlineData("--log-outputs=stderr,systemd/journal", "standard error")]
    [InlineData("--enable-v2=true", "v2 API")]
    [InlineData("--enable-v2", "v2 API")]
    public void Unsupported_etcd_features_produce_a_notice_and_do_not_prevent_startup(string argument, string notice)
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
    public void A_progress_notify_interval_that_is_too_short_is_raised_to_the_minimum(int milliseconds, string argument)
    {
        var options = Options(argument);
        Assert.Equal(TimeSpan.FromMilliseconds(milliseconds), options.WatchProgressInterval);
        if (milliseconds == 100)
            Assert.Matches("^--watch-progress-notify-interval 10ms .* 100ms$", Assert.Single(options.Notices));
        else
            Assert.Empty(options.Notices);
    }

    [Fact]
    public void A_request_size_limit_that_members_could_not_replicate_is_lowered()
    {
        var options = Options("--max-request-bytes=104857600");
        Assert.Equal(32 << 20, options.MaxRequestBytes);
        Assert.Matches("^--max-request-bytes 104857600 .* 33554432$", Assert.Single(options.Notices));
    }

    [Theory]
    [InlineData("INFO", LogLevel.Information)]
    [InlineData("Warn", LogLevel.Warning)]
    [InlineData("", LogLevel.Information)]
    public void The_log_level_is_case_insensitive(string level, LogLevel expected) =>
        Assert.Equal(expected, Options("--log-level=" + level).Log.Level);

    /// <summary>.NET timers throw an exception for periods of 49.7 days or more.</summary>
    [Fact]
    public void A_period_that_exceeds_the_timer_limit_is_lowered()
    {
        var options = Options("--watch-progress-notify-interval=8760h", "--corrupt-check-time=8760h");
        Assert.Equal(
            (TimeSpan.FromDays(30), TimeSpan.FromDays(30)),
            (options.WatchProgressInterval, options.Integrity.Interval)
        );
        Assert.Collection(
            options.Notices,
            notice => Assert.Matches("^--watch-progress-notify-interval 8760h .* 720h0m0s$", notice),
            notice => Assert.Matches("^--corrupt-check-time 8760h .* 720h0m0s$", notice)
        );
    }

    [Theory]
    [InlineData("--grpc-keepalive-interval=500ms", 1, 20)]
    [InlineData("--grpc-keepalive-timeout=500ms", 7200, 1)]
    [InlineData("--grpc-keepalive-timeout=0s", -1, 1)]
    [InlineData("--grpc-keepalive-interval=-1s", -1, 20)]
    public void Keepalive_durations_are_raised_to_one_second_or_disable_pings(
        string argument,
        int interval,
        int timeout
    )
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
    public void Values_for_which_etcd_uses_its_default_also_select_the_default_here(string argument)
    {
        var options = Options(argument);
        Assert.Equal((10, 10_000), (options.BcryptCost, options.MaxStreamsPerConnection));
    }

    [Theory]
    [InlineData("--corrupt-check-time=2h", "--experimental-corrupt-check-time=1h")]
    [InlineData("--experimental-corrupt-check-time=1h", "--corrupt-check-time=2h")]
    public void The_current_name_of_a_flag_takes_precedence_over_its_deprecated_name(params string[] arguments) =>
        Assert.Equal(TimeSpan.FromHours(2), Options(arguments).Integrity.Interval);

    [Fact]
    public void The_error_names_an_environment_variable_that_has_an_invalid_value()
    {
        var invalid = Assert.IsType<CommandLine.Invalid>(
            CommandLine.Parse([], name => name == "ETCD_MAX_TXN_OPS" ? "many" : null)
        );
        Assert.Contains("\"many\" for ETCD_MAX_TXN_OPS", invalid.Message, StringComparison.Ordinal);
    }

    /// <summary>As in etcd, a member that already has data starts regardless of --initial-cluster.</summary>
    [Theory]
    [InlineData(
        "couldn't find local name \"default\" in the initial cluster configuration; add default=http://localhost:2380",
        "a=http://127.0.0.1:2380"
    )]
    [InlineData("name=url,..., but contains 'a'", "default=http://localhost:2380,a")]
    [InlineData(
        "URL must not contain a path: http://localhost:2380/ in --initial-cluster",
        "default=http://localhost:2380/"
    )]
    public void An_invalid_initial_cluster_is_an_error_only_at_bootstrap(string expected, string list)
    {
        var options = Options("--initial-cluster=" + list);
        var failure = Assert.Throws<BootException>(() => InitialMembership.FromOptions(options));
        Assert.Contains(expected, failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void The_initial_cluster_is_sorted_by_name_and_groups_the_URLs_of_each_member()
    {
        var options = Options(
            "--name=b",
            "--initial-cluster=b=http://127.0.0.1:2,a=http://127.0.0.1:1,b=http://127.0.0.2:2",
            "--initial-advertise-peer-urls=http://127.0.0.1:2,http://127.0.0.2:2"
        );
        Assert.Equal(["a", "b"], options.InitialCluster.Select(m => m.Name));
        Assert.Equal(["http://127.0.0.1:2", "http://127.0.0.2:2"], options.InitialCluster[1].PeerUrls);
    }

    /// <summary>Cilium's manifest always uses brackets, because its pods may have IPv4 or IPv6 addresses.</summary>
    [Fact]
    public void An_IPv4_address_may_be_enclosed_in_brackets()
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
    public void A_Unix_socket_path_that_is_too_long_is_rejected()
    {
        var url = "unix:///" + new string('s', 107);
        var message = Error($"--listen-client-urls={url}", $"--advertise-client-urls={url}");
        Assert.Contains($"{url} in --listen-client-urls", message, StringComparison.Ordinal);
        Assert.Contains("107 bytes", message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("http://127.0.0.1:3", "--initial-cluster-state=existing")]
    [InlineData("http://b:4", "--initial-cluster-state=existing", "--initial-advertise-peer-urls=http://b:4")]
    [InlineData("http://localhost:2380", "--initial-cluster-state=new")]
    public void A_joining_member_takes_its_peer_URL_from_the_initial_cluster(string expected, params string[] flags)
    {
        var options = Options(["--name=b", "--initial-cluster=a=http://127.0.0.1:1,b=http://127.0.0.1:3", .. flags]);
        Assert.Equal(expected, Assert.Single(options.InitialAdvertisePeerUrls));
    }

    /// <summary>
    /// <c>etcdctl member add</c> prints a list with an unnamed member if another new member has not started yet.
    /// </summary>
    [Fact]
    public void The_initial_cluster_may_contain_unnamed_members_when_joining_an_existing_cluster()
    {
        const string list = "--initial-cluster=a=http://127.0.0.1:1,=http://127.0.0.1:2,b=http://127.0.0.1:3";
        var options = Options("--name=b", "--initial-cluster-state=existing", list);
        Assert.Null(options.InitialClusterError);
        Assert.Equal(["", "a", "b"], options.InitialCluster.Select(member => member.Name));
        Assert.Contains(
            "'=http://127.0.0.1:2'",
            Options("--name=b", list).InitialClusterError,
            StringComparison.Ordinal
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
    public void The_compaction_retention_is_a_number_of_hours_a_duration_or_a_revision_count(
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
    public void A_keepalive_interval_of_zero_disables_pings() =>
        Assert.Equal(Timeout.InfiniteTimeSpan, Options("--grpc-keepalive-interval=0s").KeepAliveInterval);

    [Theory]
    [InlineData("--snapshot-catchup-entries=7")]
    [InlineData("--experimental-snapshot-catchup-entries=7")]
    public void The_deprecated_name_of_the_snapshot_catchup_entries_flag_is_accepted(string argument) =>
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
    public void Durations_are_parsed_as_in_Go(string text, int? milliseconds) =>
        Assert.Equal(milliseconds, (int?)GoDuration.Parse(text)?.TotalMilliseconds);

    [Theory]
    [InlineData("0", "0s")]
    [InlineData("90m", "1h30m0s")]
    [InlineData("90s", "1m30s")]
    [InlineData("1500ms", "1.5s")]
    [InlineData("100ms", "100ms")]
    [InlineData("20us", "20µs")]
    [InlineData("-5s", "-5s")]
    public void Durations_are_formatted_as_in_Go(string given, string expected) =>
        Assert.Equal(expected, GoDuration.Format(GoDuration.Parse(given)!.Value));

    [Theory]
    [InlineData("--version")]
    [InlineData("-version")]
    public void The_version_output_starts_with_the_etcd_version_line(string argument)
    {
        var text = Assert.IsType<CommandLine.Print>(CommandLine.Parse([argument], _ => null)).Text;
        Assert.Matches(@"^etcd Version: 3\.7\.\d+\n", text);
        Assert.Contains("\nStore Version: ", text, StringComparison.Ordinal);
        Assert.EndsWith($"\nRuntime: .NET {Environment.Version}", text, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("--help")]
    [InlineData("-h")]
    public void The_help_lists_the_flags(string argument) =>
        Assert.Contains(
            "--initial-cluster-token 'etcd-cluster'",
            Assert.IsType<CommandLine.Help>(CommandLine.Parse([argument], _ => null)).Flags,
            StringComparison.Ordinal
        );

    [Fact]
    public void Every_default_is_a_valid_value_for_the_type_of_its_flag() =>
        Assert.All(FlagTable.All, flag => Assert.True(
                flag.Kind switch
                {
                    FlagKind.Boolean => FlagSyntax.Boolean(flag.Default) is not null,
                    FlagKind.Number => FlagSyntax.Number(flag.Default) is not null,
                    // This flag has no default, because no duration means "never".
                    FlagKind.Duration when flag.Name == "site-startup-timeout" => flag.Default == "",
                    FlagKind.Duration => GoDuration.Parse(flag.Default) is not null,
                    FlagKind.Size => ByteSize.Parse(flag.Default) is not null,
                    _ => true,
                },
                flag.Name
            ));
}
