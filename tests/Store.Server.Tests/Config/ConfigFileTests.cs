using Microsoft.Extensions.Logging;
using Store.Config;
using Xunit;

namespace Store.Server.Tests;

public sealed class ConfigFileTests : IDisposable
{
    readonly string directory = Directory.CreateTempSubdirectory("store-config-").FullName;

    string File => Path.Combine(directory, "etcd.conf.yml");

    [Fact]
    public void The_sample_configuration_file_of_etcd_is_accepted()
    {
        // Every key of etcd's sample file is recognized, including keys that etcd removed long ago.
        var options = Read(
            """
            # This is the configuration file for the etcd server.
            name: 's1'
            data-dir: /var/lib/store
            wal-dir:
            snapshot-count: 10000
            heartbeat-interval: 100
            election-timeout: 1000
            quota-backend-bytes: 0
            listen-peer-urls: http://127.0.0.1:2380
            listen-client-urls: http://127.0.0.1:2379,http://127.0.0.2:2379
            max-snapshots: 5
            max-wals: 5
            cors:
            initial-advertise-peer-urls: http://127.0.0.1:2380
            advertise-client-urls: http://127.0.0.1:2379
            discovery:
            discovery-fallback: 'proxy'
            discovery-proxy:
            discovery-srv:
            initial-cluster:
            initial-cluster-token: 'etcd-cluster'
            initial-cluster-state: 'new'
            strict-reconfig-check: false
            enable-pprof: true
            proxy: 'off'
            proxy-failure-wait: 5000
            client-transport-security:
              cert-file:
              key-file:
              client-cert-auth: false
              trusted-ca-file:
              auto-tls: false
            peer-transport-security:
              cert-file:
              client-cert-auth: false
              allowed-cn:
              allowed-hostname:
            self-signed-cert-validity: 1
            log-level: debug
            logger: zap
            log-outputs: [stderr, /tmp/etcd.log]
            force-new-cluster: false
            auto-compaction-mode: periodic
            auto-compaction-retention: "1"
            cipher-suites: []
            tls-min-version: 'TLS1.2'
            grpc-keepalive-interval: 7200000000000
            watch-progress-notify-interval: 5s
            """
        );
        Assert.Equal(("s1", "/var/lib/store"), (options.Name, options.DataDirectory));
        Assert.Equal(2, options.ListenClientUrls.Length);
        Assert.False(options.StrictReconfigCheck);
        Assert.Equal((LogLevel.Debug, 2), (options.Log.Level, options.Log.Outputs.Length));
        Assert.Equal(
            (TimeSpan.FromHours(2), TimeSpan.FromSeconds(5), TimeSpan.FromHours(1)),
            (options.KeepAliveInterval, options.WatchProgressInterval, options.AutoCompactionPeriod)
        );
        Assert.Empty(options.Notices);
    }

    [Fact]
    public void An_unknown_key_is_ignored_with_a_notice() =>
        Assert.StartsWith(
            $"--config-file {File}: nmae at line 2 is unknown",
            Assert.Single(Read("data-dir: /data\nnmae: s1").Notices),
            StringComparison.Ordinal
        );

    [Fact]
    public void A_config_file_overrides_flags_and_environment_variables_with_a_notice()
    {
        System.IO.File.WriteAllText(File, "name: file");
        var options = Assert
            .IsType<CommandLine.Serve>(
                CommandLine.Parse(["--max-learners=2", "--config-file", File], name =>
                    name == "ETCD_NAME" ? "environment" : null
                )
            )
            .Options;
        Assert.Equal(("file", 1), (options.Name, options.MaxLearners));
        var notice = Assert.Single(options.Notices);
        Assert.StartsWith($"--config-file {File} ", notice, StringComparison.Ordinal);
        Assert.EndsWith("ignoring --max-learners, --name", notice, StringComparison.Ordinal);
    }

    [Fact]
    public void The_config_file_can_be_specified_in_an_environment_variable()
    {
        System.IO.File.WriteAllText(File, "name: file");
        Assert.Equal(
            "file",
            Assert
                .IsType<CommandLine.Serve>(CommandLine.Parse([], name => name == "ETCD_CONFIG_FILE" ? File : null))
                .Options.Name
        );
    }

    [Fact]
    public void A_config_file_from_the_environment_also_overrides_all_other_settings()
    {
        System.IO.File.WriteAllText(File, "name: file");
        var variables = new Dictionary<string, string>
        {
            ["ETCD_CONFIG_FILE"] = File,
            ["ETCD_NAME"] = "environment",
            ["ETCD_MAX_LEARNERS"] = "many",
        };
        var options = Assert
            .IsType<CommandLine.Serve>(CommandLine.Parse(["--name=flag"], variables.GetValueOrDefault))
            .Options;
        Assert.Equal("file", options.Name);
        Assert.EndsWith("ignoring --max-learners, --name", Assert.Single(options.Notices), StringComparison.Ordinal);
    }

    [Fact]
    public void Booleans_and_sections_are_accepted_in_every_form_that_etcd_accepts()
    {
        var options = Read(
            """
            strict-reconfig-check: no
            enable-pprof: On
            socket-options: { reuse-port: yes, reuse-address: true }
            some-section-of-a-later-version: { a: { b: c } }
            discovery-config:
              token: t
              client:
                endpoints: [http://10.0.0.1:2379, http://10.0.0.2:2379]
                request-timeout: 3000000000
                secure: { cert: /c, key: /k, cacert: /ca, insecure-skip-tls-verify: false }
                auth: { username: me, password: secret }
            """
        );
        Assert.Equal((false, true, true), (options.StrictReconfigCheck, options.ServesProfiles, options.ReusesPorts));
        var found = Assert.IsType<DiscoveryOptions.Service>(options.Discovery);
        Assert.Equal(
            ("t", 2, TimeSpan.FromSeconds(3), "me", "secret", new("/c", "/k", "/ca", InsecureSkipVerify: false)),
            (found.Token, found.Endpoints.Length, found.RequestTimeout, found.User, found.Password, found.Tls)
        );
        Assert.Contains("some-section-of-a-later-version", Assert.Single(options.Notices), StringComparison.Ordinal);
    }

    [Fact]
    public void Large_numbers_are_accepted_in_the_scientific_notation_that_Helm_prints()
    {
        var options = Read("quota-backend-bytes: 8.589934592e+09\ngrpc-keepalive-interval: 3.6e+12");
        Assert.Equal((8L << 30, TimeSpan.FromHours(1)), (options.QuotaBytes, options.KeepAliveInterval));
    }

    [Theory]
    [InlineData("quota-backend-bytes: 500_000_000")]
    [InlineData("quota-backend-bytes: 0x1DCD_6500")]
    [InlineData("quota-backend-bytes: 03563262400")]
    [InlineData("Quota-Backend-Bytes: 500000000")]
    [InlineData("quota-backend-bytes: 500000000\nQuota-Backend-Bytes: 1")]
    [InlineData("quota-backend-bytes: many\nquota-backend-bytes: 500000000")]
    [InlineData("<<: [{ quota-backend-bytes: 500000000 }, { quota-backend-bytes: 1 }]")]
    [InlineData("quota-backend-bytes: 1\n<<: { quota-backend-bytes: 500000000 }")]
    [InlineData("\uFEFFname: a\r\nquota-backend-bytes: 500000000\r\n---\r\nname: [")]
    public void YAML_has_the_meaning_that_etcd_gives_it(string text)
    {
        var options = Read(text);
        Assert.Equal(500_000_000, options.QuotaBytes);
        Assert.Empty(options.Notices);
    }

    [Fact]
    public void Sections_can_share_settings_through_an_anchor()
    {
        var options = Read(
            """
            x-tls: &tls { cert-file: /c, key-file: /k, trusted-ca-file: /ca }
            client-transport-security: *tls
            peer-transport-security:
              <<: *tls
              trusted-ca-file: /peers
            """
        );
        Assert.Equal(
            ("/ca", "/c", "/peers"),
            (options.ClientTls.TrustedCAFile, options.PeerTls.CertFile, options.PeerTls.TrustedCAFile)
        );
    }

    [Fact]
    public void A_top_level_key_that_etcd_ignores_does_not_override_a_section() =>
        Assert.Equal(
            "/ca",
            Read("client-transport-security: { trusted-ca-file: /ca }\ntrusted-ca-file: /other").ClientTls.TrustedCAFile
        );

    [Theory]
    [InlineData("client")]
    [InlineData("peer")]
    public void A_leftover_ca_file_is_ignored_only_next_to_its_successor(string side)
    {
        var options = Read($"{side}-transport-security: {{ ca-file: /old, trusted-ca-file: /ca }}");
        Assert.Equal("/ca", options.ClientTls.TrustedCAFile + options.PeerTls.TrustedCAFile);
        Assert.Contains("ca-file at line 1 is obsolete", Assert.Single(options.Notices), StringComparison.Ordinal);

        System.IO.File.WriteAllText(File, $"{side}-transport-security: {{ ca-file: /old }}");
        Assert.Contains(
            "rename it to trusted-ca-file",
            Assert.IsType<CommandLine.Invalid>(CommandLine.Parse(["--config-file", File], _ => null)).Message,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void The_allowed_common_names_for_clients_are_read_from_the_file() =>
        Assert.Equal(
            ["root", "api"],
            Read("client-transport-security: { allowed-cn: [root, api], crl-file: }").ClientTls.AllowedCommonNames
        );

    /// <summary>
    /// If the setting were ignored, the member might accept clients that the setting was meant to reject.
    /// </summary>
    [Theory]
    [InlineData("client-transport-security: { allowed-names: [root] }")]
    [InlineData("client-transport-securty: { client-cert-auth: true }")]
    [InlineData("client-crt-auth: true")]
    [InlineData("Client-Crt-Auth: true")]
    [InlineData("client-transport-securty: &tls { trusted-ca-file: /ca }\npeer-transport-security: *tls")]
    [InlineData("client-transport-security: { allowed-cn: [''] }")]
    [InlineData("client-transport-security: { allowed-cn: ['Acme, Inc.'] }")]
    [InlineData("peer-transport-security: true")]
    [InlineData("client-transport-security: { allowed-cn: [{ name: root }] }")]
    public void An_unknown_security_setting_prevents_the_member_from_starting(string text)
    {
        System.IO.File.WriteAllText(File, text);
        Assert.Contains(
            "at line 1",
            Assert.IsType<CommandLine.Invalid>(CommandLine.Parse(["--config-file", File], _ => null)).Message,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void The_transport_security_sections_map_to_the_TLS_flags()
    {
        var options = Read(
            """
            client-transport-security: { cert-file: /c, key-file: /k, trusted-ca-file: /ca }
            peer-transport-security: { cert-file: /pc, key-file: /pk, trusted-ca-file: /pca, allowed-cn: peer }
            """
        );
        Assert.Equal(
            ("/c", "/pc", "/pca"),
            (options.ClientTls.CertFile, options.PeerTls.CertFile, options.PeerTls.TrustedCAFile)
        );
    }

    [Theory]
    [InlineData("invalid YAML at line 1", "name: 'x")]
    [InlineData("YAML mapping", "- name")]
    [InlineData("unknown anchor a", "name: &a [*a]")]
    [InlineData("<< requires a mapping", "<<: 1")]
    [InlineData("data-dir at line 1 must be a value", "data-dir: { a: b }")]
    [InlineData("expected an integer", "heartbeat-interval: fast")]
    public void An_invalid_config_file_produces_a_single_line_error(string expected, string text)
    {
        System.IO.File.WriteAllText(File, text);
        var message = Assert.IsType<CommandLine.Invalid>(CommandLine.Parse(["--config-file", File], _ => null)).Message;
        Assert.Contains(expected, message, StringComparison.Ordinal);
        Assert.Contains(File, message, StringComparison.Ordinal);
        Assert.DoesNotContain('\n', message);
    }

    [Fact]
    public void A_missing_config_file_produces_an_error_that_names_the_file() =>
        Assert.StartsWith(
            $"--config-file {File} cannot be read: ",
            Assert.IsType<CommandLine.Invalid>(CommandLine.Parse(["--config-file", File], _ => null)).Message,
            StringComparison.Ordinal
        );

    public void Dispose() => Directory.Delete(directory, recursive: true);

    ServerOptions Read(string text)
    {
        System.IO.File.WriteAllText(File, text);
        return Assert.IsType<CommandLine.Serve>(CommandLine.Parse(["--config-file", File], _ => null)).Options;
    }
}
