using System.IO.Compression;
using System.Text;
using Microsoft.Extensions.Time.Testing;
using Store.Protocol;
using Store.Telemetry.Logging;
using Xunit;

namespace Store.Server.Tests;

[System.Runtime.Versioning.UnsupportedOSPlatform("windows")]
public sealed class LogFileTests : IDisposable
{
    readonly string directory = Directory.CreateTempSubdirectory("store-log-").FullName;
    readonly FakeTimeProvider time = new(new(2026, 1, 31, 12, 0, 0, TimeSpan.Zero));

    string LogPath => Path.Combine(directory, "logs", "etcd.log");

    string[] Names =>
        [
            .. Directory
                .GetFiles(Path.GetDirectoryName(LogPath)!)
                .Select(name => Path.GetFileName(name))
                .Order(StringComparer.Ordinal),
        ];

    [Fact]
    public void The_log_file_is_appended_to_across_restarts_when_rotation_is_disabled()
    {
        for (var i = 0; i < 2; i++)
        {
            using var file = LogFile.Open(LogPath, null, time);
            file.Write("line\n"u8);
        }

        Assert.Equal("line\nline\n", File.ReadAllText(LogPath));
    }

    /// <summary>logrotate truncates the file when it is configured with copytruncate.</summary>
    [Fact]
    public void Writing_resumes_at_the_start_of_an_externally_truncated_file()
    {
        using var file = LogFile.Open(LogPath, null, time);
        file.Write("line 0\n"u8);
        new FileStream(LogPath, FileMode.Truncate, FileAccess.Write, FileShare.ReadWrite).Dispose();
        file.Write("line 1\n"u8);
        Assert.Equal("line 1\n", File.ReadAllText(LogPath));
    }

    /// <summary>
    /// A log shipper runs as a different user. It needs to read the server log, but must not be able to read the audit
    /// log.
    /// </summary>
    [Fact]
    public void The_log_is_world_readable_subject_to_the_umask_and_a_private_log_is_owner_only()
    {
        const UnixFileMode owner = UnixFileMode.UserRead | UnixFileMode.UserWrite;
        LogFile.Open(LogPath, null, time).Dispose();
        LogFile.OpenPrivate(LogPath + ".audit", null, time, "--audit-log-path").Dispose();
        Assert.Equal(owner | UnixFileMode.GroupRead | UnixFileMode.OtherRead, File.GetUnixFileMode(LogPath));
        Assert.Equal(owner, File.GetUnixFileMode(LogPath + ".audit"));

        File.SetUnixFileMode(LogPath, owner | UnixFileMode.GroupRead);
        LogFile.Open(LogPath, null, time).Dispose();
        Assert.Equal(owner | UnixFileMode.GroupRead, File.GetUnixFileMode(LogPath));
    }

    [Fact]
    public void A_full_file_is_rotated_to_a_timestamped_name_and_the_oldest_files_are_deleted()
    {
        using (var file = LogFile.Open(LogPath, new() { MaxBytes = 10, MaxFiles = 2 }, time))
        {
            for (var i = 0; i < 4; i++)
            {
                file.Write(Encoding.ASCII.GetBytes($"line {i}\n"));
                time.Advance(TimeSpan.FromSeconds(1));
            }
        }

        Assert.Equal(["etcd-2026-01-31T12-00-02.000.log", "etcd-2026-01-31T12-00-03.000.log", "etcd.log"], Names);
        Assert.Equal("line 3\n", File.ReadAllText(LogPath));
    }

    [Fact]
    public void Rotated_files_are_compressed_and_are_deleted_after_the_maximum_age()
    {
        using (
            var file = LogFile.Open(
                LogPath,
                new()
                {
                    MaxBytes = 10,
                    MaxAge = TimeSpan.FromDays(1),
                    Compress = true,
                },
                time
            )
        )
        {
            file.Write("line 0\n"u8);
            file.Write("line 1\n"u8);
            time.Advance(TimeSpan.FromDays(2));
            file.Write("line 2\n"u8);
        }

        Assert.Equal(["etcd-2026-02-02T12-00-00.000.log.gz", "etcd.log"], Names);
        using var plain = new StreamReader(
            new GZipStream(File.OpenRead(Path.Combine(directory, "logs", Names[0])), CompressionMode.Decompress)
        );
        Assert.Equal("line 1\n", plain.ReadToEnd());
    }

    /// <summary>
    /// If the link were followed, a user with write access to the log directory could read files that only the store is
    /// allowed to read.
    /// </summary>
    [Fact]
    public void A_symbolic_link_in_the_log_directory_is_not_compressed()
    {
        var secret = Path.Combine(directory, "secret");
        File.WriteAllText(secret, "hidden");
        using (var file = LogFile.Open(LogPath, new() { MaxBytes = 10, Compress = true }, time))
        {
            File.CreateSymbolicLink(Path.Combine(directory, "logs", "etcd-2020-01-01T00-00-00.000.log"), secret);
            file.Write("line 0\n"u8);
            file.Write("line 1\n"u8);
        }

        Assert.Equal(["etcd-2020-01-01T00-00-00.000.log", "etcd-2026-01-31T12-00-00.000.log.gz", "etcd.log"], Names);
        Assert.Equal("hidden", File.ReadAllText(secret));
    }

    [Fact]
    public void Writing_continues_in_the_current_file_if_rotation_fails()
    {
        using var file = LogFile.Open(LogPath, new() { MaxBytes = 10 }, time);
        // A directory with the name of the rotated file causes the rotation to fail.
        Directory.CreateDirectory(Path.Combine(directory, "logs", "etcd-2026-01-31T12-00-00.000.log"));
        file.Write("line 0\n"u8);
        file.Write("line 1\n"u8);
        time.Advance(TimeSpan.FromSeconds(1));
        file.Write("line 2\n"u8);
        Assert.Equal(["etcd-2026-01-31T12-00-01.000.log", "etcd.log"], Names);
        Assert.Equal("line 0\nline 1\n", File.ReadAllText(Path.Combine(directory, "logs", Names[0])));
        Assert.Equal("line 2\n", File.ReadAllText(LogPath));
    }

    /// <summary>
    /// This situation occurs when a log rotation renames the full file but then fails to open the new file.
    /// </summary>
    [Fact]
    public void A_new_file_is_created_when_a_full_file_was_already_renamed()
    {
        using var file = LogFile.Open(LogPath, new() { MaxBytes = 10 }, time);
        file.Write("line 0\n"u8);
        File.Move(LogPath, LogPath + ".aside");
        file.Write("line 1\n"u8);
        Assert.Equal("line 0\n", File.ReadAllText(LogPath + ".aside"));
        Assert.Equal("line 1\n", File.ReadAllText(LogPath));
    }

    [Fact]
    public void An_unwritable_file_causes_a_configuration_error_that_names_the_flag_and_path() =>
        Assert.StartsWith(
            "--log-outputs /proc/nowhere/log ",
            Assert.Throws<ConfigurationException>(() => LogFile.Open("/proc/nowhere/log", null, time)).Message,
            StringComparison.Ordinal
        );

    public void Dispose() => Directory.Delete(directory, recursive: true);
}
