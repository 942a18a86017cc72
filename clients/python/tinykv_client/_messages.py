"""The messages and calls of proto/. Do not edit: generate_messages.py writes them."""

from ._protobuf import DEFAULT, Message, Method, Schema

_SCHEMA = Schema(
    "CiAKDWVyYWZ0cGIucHJvdG8SB2VyYWZ0cGJiBnByb3RvMwrOBAoMbWV0YXBiLnByb3RvEgZtZXRhcGIicwoFU3RvcmUS"
    "CgoCaWQYASABKAQSDwoHYWRkcmVzcxgCIAEoCRIhCgVzdGF0ZRgDIAEoDjISLm1ldGFwYi5TdG9yZVN0YXRlEhAKCGxv"
    "Y2F0aW9uGGQgASgJEhgKEGZvcm1hdF9sZXZlbF9tYXgYZSABKA0iMAoLUmVnaW9uRXBvY2gSEAoIY29uZl92ZXIYASAB"
    "KAQSDwoHdmVyc2lvbhgCIAEoBCKeAQoGUmVnaW9uEgoKAmlkGAEgASgEEhEKCXN0YXJ0X2tleRgCIAEoDBIPCgdlbmRf"
    "a2V5GAMgASgMEikKDHJlZ2lvbl9lcG9jaBgEIAEoCzITLm1ldGFwYi5SZWdpb25FcG9jaBIbCgVwZWVycxgFIAMoCzIM"
    "Lm1ldGFwYi5QZWVyEhwKBW1lcmdlGGQgASgLMg0ubWV0YXBiLk1lcmdlInoKBU1lcmdlEhwKBGxlZnQYASABKAsyDi5t"
    "ZXRhcGIuUmVnaW9uEh0KBXJpZ2h0GAIgASgLMg4ubWV0YXBiLlJlZ2lvbhIeCgZtZXJnZWQYAyABKAsyDi5tZXRhcGIu"
    "UmVnaW9uEhQKDGlzX2NvbW1pdHRlZBgEIAEoCCI4CgRQZWVyEgoKAmlkGAEgASgEEhAKCHN0b3JlX2lkGAIgASgEEhIK"
    "CmlzX2xlYXJuZXIYZCABKAgqMAoKU3RvcmVTdGF0ZRIGCgJVcBAAEgsKB09mZmxpbmUQARINCglUb21ic3RvbmUQAmIG"
    "cHJvdG8zCtYYChFzY2hlZHVsZXJwYi5wcm90bxILc2NoZWR1bGVycGIaDWVyYWZ0cGIucHJvdG8aDG1ldGFwYi5wcm90"
    "byIjCg1SZXF1ZXN0SGVhZGVyEhIKCmNsdXN0ZXJfaWQYASABKAQiRwoOUmVzcG9uc2VIZWFkZXISEgoKY2x1c3Rlcl9p"
    "ZBgBIAEoBBIhCgVlcnJvchgCIAEoCzISLnNjaGVkdWxlcnBiLkVycm9yIj4KBUVycm9yEiQKBHR5cGUYASABKA4yFi5z"
    "Y2hlZHVsZXJwYi5FcnJvclR5cGUSDwoHbWVzc2FnZRgCIAEoCSI/ChFHZXRNZW1iZXJzUmVxdWVzdBIqCgZoZWFkZXIY"
    "ASABKAsyGi5zY2hlZHVsZXJwYi5SZXF1ZXN0SGVhZGVyIrYBChJHZXRNZW1iZXJzUmVzcG9uc2USKwoGaGVhZGVyGAEg"
    "ASgLMhsuc2NoZWR1bGVycGIuUmVzcG9uc2VIZWFkZXISJAoHbWVtYmVycxgCIAMoCzITLnNjaGVkdWxlcnBiLk1lbWJl"
    "chIjCgZsZWFkZXIYAyABKAsyEy5zY2hlZHVsZXJwYi5NZW1iZXISKAoLZXRjZF9sZWFkZXIYBCABKAsyEy5zY2hlZHVs"
    "ZXJwYi5NZW1iZXIiagoGTWVtYmVyEgwKBG5hbWUYASABKAkSEQoJbWVtYmVyX2lkGAIgASgEEhEKCXBlZXJfdXJscxgD"
    "IAMoCRITCgtjbGllbnRfdXJscxgEIAMoCRIXCg9sZWFkZXJfcHJpb3JpdHkYBSABKAUiXgoKVHNvUmVxdWVzdBIqCgZo"
    "ZWFkZXIYASABKAsyGi5zY2hlZHVsZXJwYi5SZXF1ZXN0SGVhZGVyEg0KBWNvdW50GAIgASgNEhUKDWlzX2Zyb21fc3Rv"
    "cmUYZCABKAgihQEKC1Rzb1Jlc3BvbnNlEisKBmhlYWRlchgBIAEoCzIbLnNjaGVkdWxlcnBiLlJlc3BvbnNlSGVhZGVy"
    "Eg0KBWNvdW50GAIgASgNEikKCXRpbWVzdGFtcBgDIAEoCzIWLnNjaGVkdWxlcnBiLlRpbWVzdGFtcBIPCgd3YWl0X21z"
    "GGQgASgNIi4KCVRpbWVzdGFtcBIQCghwaHlzaWNhbBgBIAEoAxIPCgdsb2dpY2FsGAIgASgDImMKE0dldEFsbFN0b3Jl"
    "c1JlcXVlc3QSKgoGaGVhZGVyGAEgASgLMhouc2NoZWR1bGVycGIuUmVxdWVzdEhlYWRlchIgChhleGNsdWRlX3RvbWJz"
    "dG9uZV9zdG9yZXMYAiABKAgijgEKFEdldEFsbFN0b3Jlc1Jlc3BvbnNlEisKBmhlYWRlchgBIAEoCzIbLnNjaGVkdWxl"
    "cnBiLlJlc3BvbnNlSGVhZGVyEh0KBnN0b3JlcxgCIAMoCzINLm1ldGFwYi5TdG9yZRIqCghzdGF0dXNlcxhkIAMoCzIY"
    "LnNjaGVkdWxlcnBiLlN0b3JlU3RhdHVzInQKC1N0b3JlU3RhdHVzEiYKBXN0YXRzGAEgASgLMhcuc2NoZWR1bGVycGIu"
    "U3RvcmVTdGF0cxIWCg5zaWxlbnRfc2Vjb25kcxgCIAEoBBIUCgxsZWFkZXJfY291bnQYAyABKA0SDwoHaXNfZGVhZBgE"
    "IAEoCCJzChJTY2FuUmVnaW9uc1JlcXVlc3QSKgoGaGVhZGVyGAEgASgLMhouc2NoZWR1bGVycGIuUmVxdWVzdEhlYWRl"
    "chIRCglzdGFydF9rZXkYAiABKAwSDQoFbGltaXQYAyABKAUSDwoHZW5kX2tleRgEIAEoDCKCAQoTU2NhblJlZ2lvbnNS"
    "ZXNwb25zZRIrCgZoZWFkZXIYASABKAsyGy5zY2hlZHVsZXJwYi5SZXNwb25zZUhlYWRlchIfCgdyZWdpb25zGAIgAygL"
    "Mg4ubWV0YXBiLlJlZ2lvbhIdCgdsZWFkZXJzGAMgAygLMgwubWV0YXBiLlBlZXIi+wQKClN0b3JlU3RhdHMSEAoIc3Rv"
    "cmVfaWQYASABKAQSEAoIY2FwYWNpdHkYAiABKAQSEQoJYXZhaWxhYmxlGAMgASgEEhQKDHJlZ2lvbl9jb3VudBgEIAEo"
    "DRIaChJzZW5kaW5nX3NuYXBfY291bnQYBSABKA0SHAoUcmVjZWl2aW5nX3NuYXBfY291bnQYBiABKA0SEgoKc3RhcnRf"
    "dGltZRgHIAEoDRIbChNhcHBseWluZ19zbmFwX2NvdW50GAggASgNEg8KB2lzX2J1c3kYCSABKAgSEQoJdXNlZF9zaXpl"
    "GAogASgEEisKCGludGVydmFsGA8gASgLMhkuc2NoZWR1bGVycGIuVGltZUludGVydmFsEisKCmNwdV91c2FnZXMYECAD"
    "KAsyFy5zY2hlZHVsZXJwYi5SZWNvcmRQYWlyEi4KDXJlYWRfaW9fcmF0ZXMYESADKAsyFy5zY2hlZHVsZXJwYi5SZWNv"
    "cmRQYWlyEi8KDndyaXRlX2lvX3JhdGVzGBIgAygLMhcuc2NoZWR1bGVycGIuUmVjb3JkUGFpchItCgxvcF9sYXRlbmNp"
    "ZXMYEyADKAsyFy5zY2hlZHVsZXJwYi5SZWNvcmRQYWlyEhsKE3JlcXVlc3RzX3Blcl9zZWNvbmQYZCABKAQSFAoMcmVn"
    "aW9uX2J5dGVzGGUgASgEEhcKD3JlZ2lvbl9yZXF1ZXN0cxhmIAEoBBISCgppbmdlc3Rpb25zGGcgASgEEhcKD21pbGxp"
    "cHJvY2Vzc29ycxhoIAEoDRITCgt1dGlsaXphdGlvbhhpIAEoAhITCgtpc19zdG9wcGluZxhuIAEoCEoECAsQDyI+CgxU"
    "aW1lSW50ZXJ2YWwSFwoPc3RhcnRfdGltZXN0YW1wGAEgASgEEhUKDWVuZF90aW1lc3RhbXAYAiABKAQiKAoKUmVjb3Jk"
    "UGFpchILCgNrZXkYASABKAkSDQoFdmFsdWUYAiABKAQiYAoVR2V0R0NTYWZlUG9pbnRSZXF1ZXN0EioKBmhlYWRlchgB"
    "IAEoCzIaLnNjaGVkdWxlcnBiLlJlcXVlc3RIZWFkZXISGwoTd2FudHNfY2xvY2tfaGlzdG9yeRhkIAEoCCKLAQoWR2V0"
    "R0NTYWZlUG9pbnRSZXNwb25zZRIrCgZoZWFkZXIYASABKAsyGy5zY2hlZHVsZXJwYi5SZXNwb25zZUhlYWRlchISCgpz"
    "YWZlX3BvaW50GAIgASgEEjAKDWNsb2NrX2hpc3RvcnkYZCABKAsyGS5zY2hlZHVsZXJwYi5DbG9ja0hpc3Rvcnki8AEK"
    "DENsb2NrSGlzdG9yeRIxCgdwZXJpb2RzGAEgAygLMiAuc2NoZWR1bGVycGIuQ2xvY2tIaXN0b3J5LlBlcmlvZBItCgVq"
    "dW1wcxgCIAMoCzIeLnNjaGVkdWxlcnBiLkNsb2NrSGlzdG9yeS5KdW1wGlYKBlBlcmlvZBIQCghmaXJzdF9tcxgBIAEo"
    "AxIPCgdsYXN0X21zGAIgASgDEhAKCGVycm9yX21zGAMgASgDEhcKD3N0ZWFkeV9zaW5jZV9tcxgEIAEoAxomCgRKdW1w"
    "Eg8KB2Zyb21fbXMYASABKAMSDQoFdG9fbXMYAiABKAMihAEKGFVwZGF0ZUdDU2FmZVBvaW50UmVxdWVzdBIqCgZoZWFk"
    "ZXIYASABKAsyGi5zY2hlZHVsZXJwYi5SZXF1ZXN0SGVhZGVyEhIKCnNhZmVfcG9pbnQYAiABKAQSKAoEaG9sZBhkIAEo"
    "CzIaLnNjaGVkdWxlcnBiLlNhZmVQb2ludEhvbGQiMQoNU2FmZVBvaW50SG9sZBIRCgl0aW1lc3RhbXAYASABKAQSDQoF"
    "dW50aWwYAiABKAQiYAoZVXBkYXRlR0NTYWZlUG9pbnRSZXNwb25zZRIrCgZoZWFkZXIYASABKAsyGy5zY2hlZHVsZXJw"
    "Yi5SZXNwb25zZUhlYWRlchIWCg5uZXdfc2FmZV9wb2ludBgCIAEoBCqVAQoJRXJyb3JUeXBlEgYKAk9LEAASCwoHVU5L"
    "Tk9XThABEhQKEE5PVF9CT09UU1RSQVBQRUQQAhITCg9TVE9SRV9UT01CU1RPTkUQAxIYChRBTFJFQURZX0JPT1RTVFJB"
    "UFBFRBAEEhgKFElOQ09NUEFUSUJMRV9WRVJTSU9OEAUSFAoQUkVHSU9OX05PVF9GT1VORBAGYgZwcm90bzMK/QcKDWVy"
    "cm9ycGIucHJvdG8SB2Vycm9ycGIaDG1ldGFwYi5wcm90byKYAwoFRXJyb3ISDwoHbWVzc2FnZRgBIAEoCRImCgpub3Rf"
    "bGVhZGVyGAIgASgLMhIuZXJyb3JwYi5Ob3RMZWFkZXISMQoQcmVnaW9uX25vdF9mb3VuZBgDIAEoCzIXLmVycm9ycGIu"
    "UmVnaW9uTm90Rm91bmQSMgoRa2V5X25vdF9pbl9yZWdpb24YBCABKAsyFy5lcnJvcnBiLktleU5vdEluUmVnaW9uEi8K"
    "D2Vwb2NoX25vdF9tYXRjaBgFIAEoCzIWLmVycm9ycGIuRXBvY2hOb3RNYXRjaBIsCg1zdGFsZV9jb21tYW5kGAcgASgL"
    "MhUuZXJyb3JwYi5TdGFsZUNvbW1hbmQSLwoPc3RvcmVfbm90X21hdGNoGAggASgLMhYuZXJyb3JwYi5TdG9yZU5vdE1h"
    "dGNoEi0KDnNlcnZlcl9pc19idXN5GGQgASgLMhUuZXJyb3JwYi5TZXJ2ZXJJc0J1c3kSKgoMZnJlc2hfdGlja2V0GGUg"
    "ASgLMhQuZXJyb3JwYi5Xcml0ZVRpY2tldEoECAYQByJUCglOb3RMZWFkZXISEQoJcmVnaW9uX2lkGAEgASgEEhwKBmxl"
    "YWRlchgCIAEoCzIMLm1ldGFwYi5QZWVyEhYKDmxlYWRlcl9hZGRyZXNzGGQgASgJIncKDVN0b3JlTm90TWF0Y2gSGAoQ"
    "cmVxdWVzdF9zdG9yZV9pZBgBIAEoBBIXCg9hY3R1YWxfc3RvcmVfaWQYAiABKAQSGAoQaXNfYWJvdXRfY2x1c3Rlchhk"
    "IAEoCBIZChFhY3R1YWxfY2x1c3Rlcl9pZBhlIAEoBCJUCgtXcml0ZVRpY2tldBIOCgZpc3N1ZXIYASABKAQSEQoJaXNz"
    "dWVkX25zGAIgASgDEg0KBWZlbmNlGAMgASgEEhMKC2xpZmV0aW1lX25zGAQgASgDIiMKDlJlZ2lvbk5vdEZvdW5kEhEK"
    "CXJlZ2lvbl9pZBgBIAEoBCJUCg5LZXlOb3RJblJlZ2lvbhILCgNrZXkYASABKAwSEQoJcmVnaW9uX2lkGAIgASgEEhEK"
    "CXN0YXJ0X2tleRgDIAEoDBIPCgdlbmRfa2V5GAQgASgMIjgKDUVwb2NoTm90TWF0Y2gSJwoPY3VycmVudF9yZWdpb25z"
    "GAEgAygLMg4ubWV0YXBiLlJlZ2lvbiIOCgxTdGFsZUNvbW1hbmQiSAoMU2VydmVySXNCdXN5Eg4KBnJlYXNvbhgBIAEo"
    "CRIUCgxpc19kaXNrX2Z1bGwYZCABKAgSEgoKYmFja29mZl9tcxhlIAEoDWIGcHJvdG8zCqcqCg1rdnJwY3BiLnByb3Rv"
    "EgdrdnJwY3BiGg1lcnJvcnBiLnByb3RvGgxtZXRhcGIucHJvdG8ivQIKB0NvbnRleHQSEQoJcmVnaW9uX2lkGAEgASgE"
    "EikKDHJlZ2lvbl9lcG9jaBgCIAEoCzITLm1ldGFwYi5SZWdpb25FcG9jaBIaCgRwZWVyGAMgASgLMgwubWV0YXBiLlBl"
    "ZXISDAoEdGVybRgFIAEoBBISCgpjbHVzdGVyX2lkGCMgASgEEhgKEGFza3NfZm9yX2NsdXN0ZXIYZyABKAgSJAoGdGlj"
    "a2V0GGggASgLMhQuZXJyb3JwYi5Xcml0ZVRpY2tldBIiCghyYXdfbW9kZRhuIAEoDjIQLmt2cnBjcGIuUmF3TW9kZRIU"
    "CgxwYXNzZWRfbG9ja3MYZCADKAQSEgoKdGltZW91dF9tcxhlIAEoDRIRCglxdWV1ZWRfbXMYZiABKA0SDwoHcmVhZF90"
    "cxhtIAEoBEoECAQQBSJLCg1SYXdHZXRSZXF1ZXN0EiEKB2NvbnRleHQYASABKAsyEC5rdnJwY3BiLkNvbnRleHQSCwoD"
    "a2V5GAIgASgMEgoKAmNmGAMgASgJIooBCg5SYXdHZXRSZXNwb25zZRIkCgxyZWdpb25fZXJyb3IYASABKAsyDi5lcnJv"
    "cnBiLkVycm9yEg0KBWVycm9yGAIgASgJEg0KBXZhbHVlGAMgASgMEhEKCW5vdF9mb3VuZBgEIAEoCBIhCgdyZWZ1c2Fs"
    "GG4gASgOMhAua3ZycGNwYi5SZWZ1c2FsIloKDVJhd1B1dFJlcXVlc3QSIQoHY29udGV4dBgBIAEoCzIQLmt2cnBjcGIu"
    "Q29udGV4dBILCgNrZXkYAiABKAwSDQoFdmFsdWUYAyABKAwSCgoCY2YYBCABKAkiaAoOUmF3UHV0UmVzcG9uc2USJAoM"
    "cmVnaW9uX2Vycm9yGAEgASgLMg4uZXJyb3JwYi5FcnJvchINCgVlcnJvchgCIAEoCRIhCgdyZWZ1c2FsGG4gASgOMhAu"
    "a3ZycGNwYi5SZWZ1c2FsIk4KEFJhd0RlbGV0ZVJlcXVlc3QSIQoHY29udGV4dBgBIAEoCzIQLmt2cnBjcGIuQ29udGV4"
    "dBILCgNrZXkYAiABKAwSCgoCY2YYAyABKAkiawoRUmF3RGVsZXRlUmVzcG9uc2USJAoMcmVnaW9uX2Vycm9yGAEgASgL"
    "Mg4uZXJyb3JwYi5FcnJvchINCgVlcnJvchgCIAEoCRIhCgdyZWZ1c2FsGG4gASgOMhAua3ZycGNwYi5SZWZ1c2FsIoYB"
    "Cg5SYXdTY2FuUmVxdWVzdBIhCgdjb250ZXh0GAEgASgLMhAua3ZycGNwYi5Db250ZXh0EhEKCXN0YXJ0X2tleRgCIAEo"
    "DBINCgVsaW1pdBgDIAEoDRIKCgJjZhgEIAEoCRISCgpwYXJ0aWFsX29rGGQgASgIEg8KB2VuZF9rZXkYZSABKAwipwEK"
    "D1Jhd1NjYW5SZXNwb25zZRIkCgxyZWdpb25fZXJyb3IYASABKAsyDi5lcnJvcnBiLkVycm9yEg0KBWVycm9yGAIgASgJ"
    "EhwKA2t2cxgDIAMoCzIPLmt2cnBjcGIuS3ZQYWlyEgwKBG1vcmUYZCABKAgSEAoIbmV4dF9rZXkYZSABKAwSIQoHcmVm"
    "dXNhbBhuIAEoDjIQLmt2cnBjcGIuUmVmdXNhbCJGCgZLdlBhaXISIAoFZXJyb3IYASABKAsyES5rdnJwY3BiLktleUVy"
    "cm9yEgsKA2tleRgCIAEoDBINCgV2YWx1ZRgDIAEoDCJNCgpHZXRSZXF1ZXN0EiEKB2NvbnRleHQYASABKAsyEC5rdnJw"
    "Y3BiLkNvbnRleHQSCwoDa2V5GAIgASgMEg8KB3ZlcnNpb24YAyABKAQidwoLR2V0UmVzcG9uc2USJAoMcmVnaW9uX2Vy"
    "cm9yGAEgASgLMg4uZXJyb3JwYi5FcnJvchIgCgVlcnJvchgCIAEoCzIRLmt2cnBjcGIuS2V5RXJyb3ISDQoFdmFsdWUY"
    "AyABKAwSEQoJbm90X2ZvdW5kGAQgASgIIm0KD0JhdGNoR2V0UmVxdWVzdBIhCgdjb250ZXh0GAEgASgLMhAua3ZycGNw"
    "Yi5Db250ZXh0EgwKBGtleXMYAiADKAwSDwoHdmVyc2lvbhgDIAEoBBISCgpwYXJ0aWFsX29rGG8gASgISgQIbhBvInMK"
    "EEJhdGNoR2V0UmVzcG9uc2USJAoMcmVnaW9uX2Vycm9yGAEgASgLMg4uZXJyb3JwYi5FcnJvchIeCgVwYWlycxgCIAMo"
    "CzIPLmt2cnBjcGIuS3ZQYWlyEhMKC3VucmVhZF9rZXlzGG8gASgNSgQIbhBvIsMBCgtTY2FuUmVxdWVzdBIhCgdjb250"
    "ZXh0GAEgASgLMhAua3ZycGNwYi5Db250ZXh0EhEKCXN0YXJ0X2tleRgCIAEoDBINCgVsaW1pdBgDIAEoDRIPCgd2ZXJz"
    "aW9uGAQgASgEEg8KB2VuZF9rZXkYZCABKAwSDwoHcmV2ZXJzZRhlIAEoCBIWCg5hY2NlcHRzX3BhY2tlZBhuIAEoCBIS"
    "CgpwYXJ0aWFsX29rGG8gASgIEhAKCGtleV9vbmx5GHAgASgIIn4KDFNjYW5SZXNwb25zZRIkCgxyZWdpb25fZXJyb3IY"
    "ASABKAsyDi5lcnJvcnBiLkVycm9yEh4KBXBhaXJzGAIgAygLMg8ua3ZycGNwYi5LdlBhaXISFAoMcGFja2VkX3BhaXJz"
    "GG4gASgMEhIKCnJlc3VtZV9rZXkYbyABKAwiVgoITXV0YXRpb24SFwoCb3AYASABKA4yCy5rdnJwY3BiLk9wEgsKA2tl"
    "eRgCIAEoDBINCgV2YWx1ZRgDIAEoDBIVCg1mb3JfdXBkYXRlX3RzGGQgASgEIp0CCg9QcmV3cml0ZVJlcXVlc3QSIQoH"
    "Y29udGV4dBgBIAEoCzIQLmt2cnBjcGIuQ29udGV4dBIkCgltdXRhdGlvbnMYAiADKAsyES5rdnJwY3BiLk11dGF0aW9u"
    "EhQKDHByaW1hcnlfbG9jaxgDIAEoDBIVCg1zdGFydF92ZXJzaW9uGAQgASgEEhAKCGxvY2tfdHRsGAUgASgEEhEKCWtl"
    "eV9jb3VudBhkIAEoDRIVCg1taW5fY29tbWl0X3RzGGUgASgEEhgKEHVzZV9hc3luY19jb21taXQYZiABKAgSEwoLc2Vj"
    "b25kYXJpZXMYZyADKAwSKQoFcmVhZHMYaCABKAsyGi5rdnJwY3BiLlNlcmlhbGl6YWJsZVJlYWRzIisKBVJhbmdlEhEK"
    "CXN0YXJ0X2tleRgBIAEoDBIPCgdlbmRfa2V5GAIgASgMIkYKEVNlcmlhbGl6YWJsZVJlYWRzEhEKCWtleV9jb3VudBgB"
    "IAEoDRIeCgZyYW5nZXMYAiADKAsyDi5rdnJwY3BiLlJhbmdlIqYBChBQcmV3cml0ZVJlc3BvbnNlEiQKDHJlZ2lvbl9l"
    "cnJvchgBIAEoCzIOLmVycm9ycGIuRXJyb3ISIQoGZXJyb3JzGAIgAygLMhEua3ZycGNwYi5LZXlFcnJvchIWCg5jb21t"
    "aXRfdmVyc2lvbhhkIAEoBBIVCg1taW5fY29tbWl0X3RzGGUgASgEEhQKDGlzX29ubHlfY29weRhmIAEoCEoECG4QbyJv"
    "Cg1Db21taXRSZXF1ZXN0EiEKB2NvbnRleHQYASABKAsyEC5rdnJwY3BiLkNvbnRleHQSFQoNc3RhcnRfdmVyc2lvbhgC"
    "IAEoBBIMCgRrZXlzGAMgAygMEhYKDmNvbW1pdF92ZXJzaW9uGAQgASgEIm8KDkNvbW1pdFJlc3BvbnNlEiQKDHJlZ2lv"
    "bl9lcnJvchgBIAEoCzIOLmVycm9ycGIuRXJyb3ISIAoFZXJyb3IYAiABKAsyES5rdnJwY3BiLktleUVycm9yEhUKDW1p"
    "bl9jb21taXRfdHMYZCABKAQifgoTVHhuSGVhcnRCZWF0UmVxdWVzdBIhCgdjb250ZXh0GAEgASgLMhAua3ZycGNwYi5D"
    "b250ZXh0EhQKDHByaW1hcnlfbG9jaxgCIAEoDBIVCg1zdGFydF92ZXJzaW9uGAMgASgEEhcKD2FkdmlzZV9sb2NrX3R0"
    "bBgEIAEoBCJwChRUeG5IZWFydEJlYXRSZXNwb25zZRIkCgxyZWdpb25fZXJyb3IYASABKAsyDi5lcnJvcnBiLkVycm9y"
    "EiAKBWVycm9yGAIgASgLMhEua3ZycGNwYi5LZXlFcnJvchIQCghsb2NrX3R0bBgDIAEoBCLcAQoVQ2hlY2tUeG5TdGF0"
    "dXNSZXF1ZXN0EiEKB2NvbnRleHQYASABKAsyEC5rdnJwY3BiLkNvbnRleHQSEwoLcHJpbWFyeV9rZXkYAiABKAwSDwoH"
    "bG9ja190cxgDIAEoBBISCgpjdXJyZW50X3RzGAQgASgEEhQKDG1ldF9sb2NrX3R0bBhkIAEoBBIXCg9jYWxsZXJfc3Rh"
    "cnRfdHMYZSABKAQSHAoUbWV0X3Blc3NpbWlzdGljX2xvY2sYZiABKAgSGQoRZm9yY2Vfc3luY19jb21taXQYZyABKAgi"
    "vgEKFkNoZWNrVHhuU3RhdHVzUmVzcG9uc2USJAoMcmVnaW9uX2Vycm9yGAEgASgLMg4uZXJyb3JwYi5FcnJvchIQCghs"
    "b2NrX3R0bBgCIAEoBBIWCg5jb21taXRfdmVyc2lvbhgDIAEoBBIfCgZhY3Rpb24YBCABKA4yDy5rdnJwY3BiLkFjdGlv"
    "bhIgCgVlcnJvchhkIAEoCzIRLmt2cnBjcGIuS2V5RXJyb3ISEQoJaXNfcHVzaGVkGGUgASgIIo4BChRCYXRjaFJvbGxi"
    "YWNrUmVxdWVzdBIhCgdjb250ZXh0GAEgASgLMhAua3ZycGNwYi5Db250ZXh0EhUKDXN0YXJ0X3ZlcnNpb24YAiABKAQS"
    "DAoEa2V5cxgDIAMoDBISCgpoYXNfZmFpbGVkGG4gASgIEhoKEm9ubHlfaWZfaW5jb21wbGV0ZRhvIAEoCCKOAQoVQmF0"
    "Y2hSb2xsYmFja1Jlc3BvbnNlEiQKDHJlZ2lvbl9lcnJvchgBIAEoCzIOLmVycm9ycGIuRXJyb3ISIAoFZXJyb3IYAiAB"
    "KAsyES5rdnJwY3BiLktleUVycm9yEhYKDmNvbW1pdF92ZXJzaW9uGG4gASgEEhUKDW1pbl9jb21taXRfdHMYbyABKAQi"
    "ZgoSUmVzb2x2ZUxvY2tSZXF1ZXN0EiEKB2NvbnRleHQYASABKAsyEC5rdnJwY3BiLkNvbnRleHQSFQoNc3RhcnRfdmVy"
    "c2lvbhgCIAEoBBIWCg5jb21taXRfdmVyc2lvbhgDIAEoBCJdChNSZXNvbHZlTG9ja1Jlc3BvbnNlEiQKDHJlZ2lvbl9l"
    "cnJvchgBIAEoCzIOLmVycm9ycGIuRXJyb3ISIAoFZXJyb3IYAiABKAsyES5rdnJwY3BiLktleUVycm9yIpwBCghLZXlF"
    "cnJvchIhCgZsb2NrZWQYASABKAsyES5rdnJwY3BiLkxvY2tJbmZvEhEKCXJldHJ5YWJsZRgCIAEoCRINCgVhYm9ydBgD"
    "IAEoCRIoCghjb25mbGljdBgEIAEoCzIWLmt2cnBjcGIuV3JpdGVDb25mbGljdBIhCgdyZWZ1c2FsGG4gASgOMhAua3Zy"
    "cGNwYi5SZWZ1c2FsIn4KCExvY2tJbmZvEhQKDHByaW1hcnlfbG9jaxgBIAEoDBIUCgxsb2NrX3ZlcnNpb24YAiABKAQS"
    "CwoDa2V5GAMgASgMEhAKCGxvY2tfdHRsGAQgASgEEhUKDW1pbl9jb21taXRfdHMYZSABKAQSEAoIaXNfYXN5bmMYZiAB"
    "KAgibAoNV3JpdGVDb25mbGljdBIQCghzdGFydF90cxgBIAEoBBITCgtjb25mbGljdF90cxgCIAEoBBILCgNrZXkYAyAB"
    "KAwSDwoHcHJpbWFyeRgEIAEoDBIWCg5pc19vbmx5X2xvY2tlZBhuIAEoCCIUChJTdG9yZVN0YXR1c1JlcXVlc3QiggIK"
    "E1N0b3JlU3RhdHVzUmVzcG9uc2USJAoMcmVnaW9uX2Vycm9yGAEgASgLMg4uZXJyb3JwYi5FcnJvchINCgVlcnJvchgC"
    "IAEoCRISCgpjbHVzdGVyX2lkGAMgASgEEhAKCHN0b3JlX2lkGAQgASgEEh0KBnN0b3JlcxgFIAMoCzINLm1ldGFwYi5T"
    "dG9yZRIiCgVwZWVycxgGIAMoCzITLmt2cnBjcGIuUGVlclN0YXR1cxIPCgdzdG9wcGVkGAcgASgJEhgKEGhhc190cmFu"
    "c2FjdGlvbnMYCCABKAgSIgoIZmluZGluZ3MYCSADKAsyEC5rdnJwY3BiLkZpbmRpbmciTgoHRmluZGluZxIPCgdwcm9i"
    "bGVtGAEgASgMEg4KBnJlbWVkeRgCIAEoCRIPCgdpc19ub3RlGAMgASgIEhEKCWlzX3JlbW90ZRgEIAEoCCLBAQoKUGVl"
    "clN0YXR1cxIeCgZyZWdpb24YASABKAsyDi5tZXRhcGIuUmVnaW9uEgwKBHJvbGUYAiABKAkSDAoEdGVybRgDIAEoBBIX"
    "Cg9sZWFkZXJfc3RvcmVfaWQYBCABKAQSEwoLZmlyc3RfaW5kZXgYBSABKAQSEgoKbGFzdF9pbmRleBgGIAEoBBIRCglj"
    "b21taXR0ZWQYByABKAQSDwoHYXBwbGllZBgIIAEoBBIRCglsYXN0X3Rlcm0YCSABKAQqQwoHUmF3TW9kZRIOCgpSYXdS"
    "ZWNvcmRzEAASEgoOUmF3UGxhaW5Cb3VuZHMQARIUChBSYXdFbmNvZGVkQm91bmRzEAIqcQoHUmVmdXNhbBINCglOb1Jl"
    "ZnVzYWwQABIOCgpCYWRSZXF1ZXN0EAESDgoKV3JvbmdTdGF0ZRACEhEKDUVuY29kZWRCb3VuZHMQAxISCg5PdXRPZlJl"
    "c291cmNlcxAEEhAKDFN0b3JlRmFpbHVyZRAFKi4KAk9wEgcKA1B1dBAAEgcKA0RlbBABEgwKCFJvbGxiYWNrEAISCAoE"
    "TG9jaxADKkcKBkFjdGlvbhIMCghOb0FjdGlvbhAAEhUKEVRUTEV4cGlyZVJvbGxiYWNrEAESGAoUTG9ja05vdEV4aXN0"
    "Um9sbGJhY2sQAmIGcHJvdG8zCkYKEWNvcHJvY2Vzc29yLnByb3RvEgtjb3Byb2Nlc3NvchoNZXJyb3JwYi5wcm90bxoN"
    "a3ZycGNwYi5wcm90b2IGcHJvdG8zCrUSCg1rdmV4dHBiLnByb3RvEgdrdmV4dHBiGg1lcnJvcnBiLnByb3RvGg1rdnJw"
    "Y3BiLnByb3RvIm4KFFJhd1B1dFdpdGhUVExSZXF1ZXN0EiEKB2NvbnRleHQYASABKAsyEC5rdnJwY3BiLkNvbnRleHQS"
    "CwoDa2V5GAIgASgMEg0KBXZhbHVlGAMgASgMEgoKAmNmGAQgASgJEgsKA3R0bBgFIAEoBCJRChNSYXdHZXRLZXlUVExS"
    "ZXF1ZXN0EiEKB2NvbnRleHQYASABKAsyEC5rdnJwY3BiLkNvbnRleHQSCwoDa2V5GAIgASgMEgoKAmNmGAMgASgJIo4B"
    "ChRSYXdHZXRLZXlUVExSZXNwb25zZRIkCgxyZWdpb25fZXJyb3IYASABKAsyDi5lcnJvcnBiLkVycm9yEg0KBWVycm9y"
    "GAIgASgJEgsKA3R0bBgDIAEoBBIRCglub3RfZm91bmQYBCABKAgSIQoHcmVmdXNhbBhuIAEoDjIQLmt2cnBjcGIuUmVm"
    "dXNhbCKrAQoNUmF3Q0FTUmVxdWVzdBIhCgdjb250ZXh0GAEgASgLMhAua3ZycGNwYi5Db250ZXh0EgsKA2tleRgCIAEo"
    "DBINCgV2YWx1ZRgDIAEoDBIaChJwcmV2aW91c19ub3RfZXhpc3QYBCABKAgSFgoOcHJldmlvdXNfdmFsdWUYBSABKAwS"
    "CgoCY2YYBiABKAkSCwoDdHRsGAcgASgEEg4KBmRlbGV0ZRgIIAEoCCKtAQoOUmF3Q0FTUmVzcG9uc2USJAoMcmVnaW9u"
    "X2Vycm9yGAEgASgLMg4uZXJyb3JwYi5FcnJvchINCgVlcnJvchgCIAEoCRIPCgdzdWNjZWVkGAMgASgIEhoKEnByZXZp"
    "b3VzX25vdF9leGlzdBgEIAEoCBIWCg5wcmV2aW91c192YWx1ZRgFIAEoDBIhCgdyZWZ1c2FsGG4gASgOMhAua3ZycGNw"
    "Yi5SZWZ1c2FsIowBCg5DaGFuZ2VzUmVxdWVzdBIhCgdjb250ZXh0GAEgASgLMhAua3ZycGNwYi5Db250ZXh0EhEKCXN0"
    "YXJ0X2tleRgCIAEoDBIVCg1zdGFydF92ZXJzaW9uGAMgASgEEg8KB2VuZF9rZXkYBCABKAwSDQoFYWZ0ZXIYBSABKAQS"
    "DQoFdW50aWwYBiABKAQixQEKD0NoYW5nZXNSZXNwb25zZRIkCgxyZWdpb25fZXJyb3IYASABKAsyDi5lcnJvcnBiLkVy"
    "cm9yEiAKBWVycm9yGAIgASgLMhEua3ZycGNwYi5LZXlFcnJvchIgCgdjaGFuZ2VzGAMgAygLMg8ua3ZleHRwYi5DaGFu"
    "Z2USIAoFbG9ja3MYBCADKAsyES5rdnJwY3BiLkxvY2tJbmZvEhAKCG5leHRfa2V5GAUgASgMEhQKDG5leHRfdmVyc2lv"
    "bhgGIAEoBCJLCgZDaGFuZ2USCwoDa2V5GAEgASgMEhYKDmNvbW1pdF92ZXJzaW9uGAIgASgEEhIKBXZhbHVlGAMgASgM"
    "SACIAQFCCAoGX3ZhbHVlIuYBCgtMb2NrUmVxdWVzdBIhCgdjb250ZXh0GAEgASgLMhAua3ZycGNwYi5Db250ZXh0EgsK"
    "A2tleRgCIAEoDBIUCgxwcmltYXJ5X2xvY2sYAyABKAwSFQoNc3RhcnRfdmVyc2lvbhgEIAEoBBIQCghsb2NrX3R0bBgF"
    "IAEoBBIVCg1pc19maXJzdF9sb2NrGAYgASgIEhQKDHdhaXRfdGltZW91dBgHIAEoAxIRCgltb3JlX2tleXMYCCADKAwS"
    "EQoJd2FpdGVkX21zGAkgASgNEhUKDWlzX3JlcGVhdGFibGUYCiABKAgi+AEKDExvY2tSZXNwb25zZRIkCgxyZWdpb25f"
    "ZXJyb3IYASABKAsyDi5lcnJvcnBiLkVycm9yEiAKBWVycm9yGAIgASgLMhEua3ZycGNwYi5LZXlFcnJvchIPCgdoZWxk"
    "X2J5GAMgASgEEiMKCGRlYWRsb2NrGAQgAygLMhEua3ZleHRwYi5Mb2NrV2FpdBISCgV2YWx1ZRgFIAEoDEgAiAEBEhYK"
    "DmNvbW1pdF92ZXJzaW9uGAYgASgEEiIKBG1vcmUYByADKAsyFC5rdmV4dHBiLkxvY2tlZFZhbHVlEhAKCHBhdXNlX21z"
    "GAggASgNQggKBl92YWx1ZSJDCgtMb2NrZWRWYWx1ZRISCgV2YWx1ZRgBIAEoDEgAiAEBEhYKDmNvbW1pdF92ZXJzaW9u"
    "GAIgASgEQggKBl92YWx1ZSJWCghMb2NrV2FpdBIOCgZ3YWl0ZXIYASABKAQSDQoFb3duZXIYAiABKAQSCwoDa2V5GAQg"
    "ASgMEgsKA3RhZxgFIAEoDBIRCgl3YWl0ZWRfbXMYBiABKAQirAEKDVJhbmdlc1JlcXVlc3QSIQoHY29udGV4dBgBIAEo"
    "CzIQLmt2cnBjcGIuQ29udGV4dBIeCgZyYW5nZXMYAiADKAsyDi5rdnJwY3BiLlJhbmdlEhUKDXN0YXJ0X3ZlcnNpb24Y"
    "AyABKAQSFgoOY29tbWl0X3ZlcnNpb24YBCABKAQSKQoLcmVzZXJ2YXRpb24YBSABKAsyFC5rdmV4dHBiLlJlc2VydmF0"
    "aW9uIjgKC1Jlc2VydmF0aW9uEgoKAmlkGAEgASgEEg0KBXNpbmNlGAIgASgEEg4KBnR0bF9tcxgDIAEoDSJsCg5SYW5n"
    "ZXNSZXNwb25zZRIkCgxyZWdpb25fZXJyb3IYASABKAsyDi5lcnJvcnBiLkVycm9yEiAKBWVycm9yGAIgASgLMhEua3Zy"
    "cGNwYi5LZXlFcnJvchISCgpyZXN1bWVfa2V5GAMgASgMIsYBCglDYWxsQmF0Y2gSCwoDaWRzGAEgAygEEg0KBWNvZGVz"
    "GAIgAygFEg0KBXNpemVzGAMgAygNEg4KBmJvZGllcxgEIAEoDCJ+CgZNZXRob2QSCAoEUGluZxAAEgoKBlJhd0dldBAB"
    "EgoKBlJhd1B1dBACEg0KCVJhd0RlbGV0ZRADEgkKBUt2R2V0EAQSDgoKS3ZQcmV3cml0ZRAFEgwKCEt2Q29tbWl0EAYS"
    "DgoKS3ZCYXRjaEdldBAHEgoKBkt2TG9jaxAIYgZwcm90bzMKSQoTcmFmdF9zZXJ2ZXJwYi5wcm90bxINcmFmdF9zZXJ2"
    "ZXJwYhoNZXJhZnRwYi5wcm90bxoMbWV0YXBiLnByb3RvYgZwcm90bzMKaAoOdGlueWt2cGIucHJvdG8SCHRpbnlrdnBi"
    "GhFjb3Byb2Nlc3Nvci5wcm90bxoNa3ZleHRwYi5wcm90bxoNa3ZycGNwYi5wcm90bxoTcmFmdF9zZXJ2ZXJwYi5wcm90"
    "b2IGcHJvdG8z"
)


@_SCHEMA.message("metapb.Store")
class Store(Message):
    id: int = DEFAULT
    address: str = DEFAULT
    state: int = DEFAULT
    location: str = DEFAULT
    format_level_max: int = DEFAULT


@_SCHEMA.message("metapb.RegionEpoch")
class RegionEpoch(Message):
    conf_ver: int = DEFAULT
    version: int = DEFAULT


@_SCHEMA.message("metapb.Region")
class Region(Message):
    id: int = DEFAULT
    start_key: bytes = DEFAULT
    end_key: bytes = DEFAULT
    region_epoch: RegionEpoch = DEFAULT
    peers: list[Peer] = DEFAULT
    merge: Merge = DEFAULT


@_SCHEMA.message("metapb.Merge")
class Merge(Message):
    left: Region = DEFAULT
    right: Region = DEFAULT
    merged: Region = DEFAULT
    is_committed: bool = DEFAULT


@_SCHEMA.message("metapb.Peer")
class Peer(Message):
    id: int = DEFAULT
    store_id: int = DEFAULT
    is_learner: bool = DEFAULT


@_SCHEMA.message("schedulerpb.RequestHeader")
class RequestHeader(Message):
    cluster_id: int = DEFAULT


@_SCHEMA.message("schedulerpb.ResponseHeader")
class ResponseHeader(Message):
    cluster_id: int = DEFAULT
    error: SchedulerError = DEFAULT


@_SCHEMA.message("schedulerpb.Error")
class SchedulerError(Message):
    type: int = DEFAULT
    message: str = DEFAULT


@_SCHEMA.message("schedulerpb.GetMembersRequest")
class GetMembersRequest(Message):
    header: RequestHeader = DEFAULT


@_SCHEMA.message("schedulerpb.GetMembersResponse")
class GetMembersResponse(Message):
    header: ResponseHeader = DEFAULT
    members: list[Member] = DEFAULT
    leader: Member = DEFAULT
    etcd_leader: Member = DEFAULT


@_SCHEMA.message("schedulerpb.Member")
class Member(Message):
    name: str = DEFAULT
    member_id: int = DEFAULT
    peer_urls: list[str] = DEFAULT
    client_urls: list[str] = DEFAULT
    leader_priority: int = DEFAULT


@_SCHEMA.message("schedulerpb.TsoRequest")
class TsoRequest(Message):
    header: RequestHeader = DEFAULT
    count: int = DEFAULT
    is_from_store: bool = DEFAULT


@_SCHEMA.message("schedulerpb.TsoResponse")
class TsoResponse(Message):
    header: ResponseHeader = DEFAULT
    count: int = DEFAULT
    timestamp: Timestamp = DEFAULT
    wait_ms: int = DEFAULT


@_SCHEMA.message("schedulerpb.Timestamp")
class Timestamp(Message):
    physical: int = DEFAULT
    logical: int = DEFAULT


@_SCHEMA.message("schedulerpb.GetAllStoresRequest")
class GetAllStoresRequest(Message):
    header: RequestHeader = DEFAULT
    exclude_tombstone_stores: bool = DEFAULT


@_SCHEMA.message("schedulerpb.GetAllStoresResponse")
class GetAllStoresResponse(Message):
    header: ResponseHeader = DEFAULT
    stores: list[Store] = DEFAULT
    statuses: list[StoreStatus] = DEFAULT


@_SCHEMA.message("schedulerpb.StoreStatus")
class StoreStatus(Message):
    stats: StoreStats = DEFAULT
    silent_seconds: int = DEFAULT
    leader_count: int = DEFAULT
    is_dead: bool = DEFAULT


@_SCHEMA.message("schedulerpb.ScanRegionsRequest")
class ScanRegionsRequest(Message):
    header: RequestHeader = DEFAULT
    start_key: bytes = DEFAULT
    limit: int = DEFAULT
    end_key: bytes = DEFAULT


@_SCHEMA.message("schedulerpb.ScanRegionsResponse")
class ScanRegionsResponse(Message):
    header: ResponseHeader = DEFAULT
    regions: list[Region] = DEFAULT
    leaders: list[Peer] = DEFAULT


@_SCHEMA.message("schedulerpb.StoreStats")
class StoreStats(Message):
    store_id: int = DEFAULT
    capacity: int = DEFAULT
    available: int = DEFAULT
    region_count: int = DEFAULT
    sending_snap_count: int = DEFAULT
    receiving_snap_count: int = DEFAULT
    start_time: int = DEFAULT
    applying_snap_count: int = DEFAULT
    is_busy: bool = DEFAULT
    used_size: int = DEFAULT
    interval: TimeInterval = DEFAULT
    cpu_usages: list[RecordPair] = DEFAULT
    read_io_rates: list[RecordPair] = DEFAULT
    write_io_rates: list[RecordPair] = DEFAULT
    op_latencies: list[RecordPair] = DEFAULT
    requests_per_second: int = DEFAULT
    region_bytes: int = DEFAULT
    region_requests: int = DEFAULT
    ingestions: int = DEFAULT
    milliprocessors: int = DEFAULT
    utilization: int = DEFAULT
    is_stopping: bool = DEFAULT


@_SCHEMA.message("schedulerpb.TimeInterval")
class TimeInterval(Message):
    start_timestamp: int = DEFAULT
    end_timestamp: int = DEFAULT


@_SCHEMA.message("schedulerpb.RecordPair")
class RecordPair(Message):
    key: str = DEFAULT
    value: int = DEFAULT


@_SCHEMA.message("schedulerpb.GetGCSafePointRequest")
class GetGCSafePointRequest(Message):
    header: RequestHeader = DEFAULT
    wants_clock_history: bool = DEFAULT


@_SCHEMA.message("schedulerpb.GetGCSafePointResponse")
class GetGCSafePointResponse(Message):
    header: ResponseHeader = DEFAULT
    safe_point: int = DEFAULT
    clock_history: ClockHistory = DEFAULT


@_SCHEMA.message("schedulerpb.ClockHistory")
class ClockHistory(Message):
    periods: list[ClockPeriod] = DEFAULT
    jumps: list[Jump] = DEFAULT


@_SCHEMA.message("schedulerpb.UpdateGCSafePointRequest")
class UpdateGCSafePointRequest(Message):
    header: RequestHeader = DEFAULT
    safe_point: int = DEFAULT
    hold: SafePointHold = DEFAULT


@_SCHEMA.message("schedulerpb.SafePointHold")
class SafePointHold(Message):
    timestamp: int = DEFAULT
    until: int = DEFAULT


@_SCHEMA.message("schedulerpb.UpdateGCSafePointResponse")
class UpdateGCSafePointResponse(Message):
    header: ResponseHeader = DEFAULT
    new_safe_point: int = DEFAULT


@_SCHEMA.message("errorpb.Error")
class RegionError(Message):
    message: str = DEFAULT
    not_leader: NotLeader = DEFAULT
    region_not_found: RegionNotFound = DEFAULT
    key_not_in_region: KeyNotInRegion = DEFAULT
    epoch_not_match: EpochNotMatch = DEFAULT
    stale_command: StaleCommand = DEFAULT
    store_not_match: StoreNotMatch = DEFAULT
    server_is_busy: ServerIsBusy = DEFAULT
    fresh_ticket: WriteTicket = DEFAULT


@_SCHEMA.message("errorpb.NotLeader")
class NotLeader(Message):
    region_id: int = DEFAULT
    leader: Peer = DEFAULT
    leader_address: str = DEFAULT


@_SCHEMA.message("errorpb.StoreNotMatch")
class StoreNotMatch(Message):
    request_store_id: int = DEFAULT
    actual_store_id: int = DEFAULT
    is_about_cluster: bool = DEFAULT
    actual_cluster_id: int = DEFAULT


@_SCHEMA.message("errorpb.WriteTicket")
class WriteTicket(Message):
    issuer: int = DEFAULT
    issued_ns: int = DEFAULT
    fence: int = DEFAULT
    lifetime_ns: int = DEFAULT


@_SCHEMA.message("errorpb.RegionNotFound")
class RegionNotFound(Message):
    region_id: int = DEFAULT


@_SCHEMA.message("errorpb.KeyNotInRegion")
class KeyNotInRegion(Message):
    key: bytes = DEFAULT
    region_id: int = DEFAULT
    start_key: bytes = DEFAULT
    end_key: bytes = DEFAULT


@_SCHEMA.message("errorpb.EpochNotMatch")
class EpochNotMatch(Message):
    current_regions: list[Region] = DEFAULT


@_SCHEMA.message("errorpb.StaleCommand")
class StaleCommand(Message):
    pass


@_SCHEMA.message("errorpb.ServerIsBusy")
class ServerIsBusy(Message):
    reason: str = DEFAULT
    is_disk_full: bool = DEFAULT
    backoff_ms: int = DEFAULT


@_SCHEMA.message("kvrpcpb.Context")
class Context(Message):
    region_id: int = DEFAULT
    region_epoch: RegionEpoch = DEFAULT
    peer: Peer = DEFAULT
    term: int = DEFAULT
    cluster_id: int = DEFAULT
    asks_for_cluster: bool = DEFAULT
    ticket: WriteTicket = DEFAULT
    raw_mode: int = DEFAULT
    passed_locks: list[int] = DEFAULT
    timeout_ms: int = DEFAULT
    queued_ms: int = DEFAULT
    read_ts: int = DEFAULT


@_SCHEMA.message("kvrpcpb.RawGetRequest")
class RawGetRequest(Message):
    context: Context = DEFAULT
    key: bytes = DEFAULT
    cf: str = DEFAULT


@_SCHEMA.message("kvrpcpb.RawGetResponse")
class RawGetResponse(Message):
    region_error: RegionError = DEFAULT
    error: str = DEFAULT
    value: bytes = DEFAULT
    not_found: bool = DEFAULT
    refusal: int = DEFAULT


@_SCHEMA.message("kvrpcpb.RawPutRequest")
class RawPutRequest(Message):
    context: Context = DEFAULT
    key: bytes = DEFAULT
    value: bytes = DEFAULT
    cf: str = DEFAULT


@_SCHEMA.message("kvrpcpb.RawPutResponse")
class RawPutResponse(Message):
    region_error: RegionError = DEFAULT
    error: str = DEFAULT
    refusal: int = DEFAULT


@_SCHEMA.message("kvrpcpb.RawDeleteRequest")
class RawDeleteRequest(Message):
    context: Context = DEFAULT
    key: bytes = DEFAULT
    cf: str = DEFAULT


@_SCHEMA.message("kvrpcpb.RawDeleteResponse")
class RawDeleteResponse(Message):
    region_error: RegionError = DEFAULT
    error: str = DEFAULT
    refusal: int = DEFAULT


@_SCHEMA.message("kvrpcpb.RawScanRequest")
class RawScanRequest(Message):
    context: Context = DEFAULT
    start_key: bytes = DEFAULT
    limit: int = DEFAULT
    cf: str = DEFAULT
    partial_ok: bool = DEFAULT
    end_key: bytes = DEFAULT


@_SCHEMA.message("kvrpcpb.RawScanResponse")
class RawScanResponse(Message):
    region_error: RegionError = DEFAULT
    error: str = DEFAULT
    kvs: list[KvPair] = DEFAULT
    more: bool = DEFAULT
    next_key: bytes = DEFAULT
    refusal: int = DEFAULT


@_SCHEMA.message("kvrpcpb.KvPair")
class KvPair(Message):
    error: KeyProblem = DEFAULT
    key: bytes = DEFAULT
    value: bytes = DEFAULT


@_SCHEMA.message("kvrpcpb.GetRequest")
class GetRequest(Message):
    context: Context = DEFAULT
    key: bytes = DEFAULT
    version: int = DEFAULT


@_SCHEMA.message("kvrpcpb.GetResponse")
class GetResponse(Message):
    region_error: RegionError = DEFAULT
    error: KeyProblem = DEFAULT
    value: bytes = DEFAULT
    not_found: bool = DEFAULT


@_SCHEMA.message("kvrpcpb.BatchGetRequest")
class BatchGetRequest(Message):
    context: Context = DEFAULT
    keys: list[bytes] = DEFAULT
    version: int = DEFAULT
    partial_ok: bool = DEFAULT


@_SCHEMA.message("kvrpcpb.BatchGetResponse")
class BatchGetResponse(Message):
    region_error: RegionError = DEFAULT
    pairs: list[KvPair] = DEFAULT
    unread_keys: int = DEFAULT


@_SCHEMA.message("kvrpcpb.ScanRequest")
class ScanRequest(Message):
    context: Context = DEFAULT
    start_key: bytes = DEFAULT
    limit: int = DEFAULT
    version: int = DEFAULT
    end_key: bytes = DEFAULT
    reverse: bool = DEFAULT
    accepts_packed: bool = DEFAULT
    partial_ok: bool = DEFAULT
    key_only: bool = DEFAULT


@_SCHEMA.message("kvrpcpb.ScanResponse")
class ScanResponse(Message):
    region_error: RegionError = DEFAULT
    pairs: list[KvPair] = DEFAULT
    packed_pairs: bytes = DEFAULT
    resume_key: bytes = DEFAULT


@_SCHEMA.message("kvrpcpb.Mutation")
class Mutation(Message):
    op: int = DEFAULT
    key: bytes = DEFAULT
    value: bytes = DEFAULT
    for_update_ts: int = DEFAULT


@_SCHEMA.message("kvrpcpb.PrewriteRequest")
class PrewriteRequest(Message):
    context: Context = DEFAULT
    mutations: list[Mutation] = DEFAULT
    primary_lock: bytes = DEFAULT
    start_version: int = DEFAULT
    lock_ttl: int = DEFAULT
    key_count: int = DEFAULT
    min_commit_ts: int = DEFAULT
    use_async_commit: bool = DEFAULT
    secondaries: list[bytes] = DEFAULT
    reads: SerializableReads = DEFAULT


@_SCHEMA.message("kvrpcpb.Range")
class Range(Message):
    start_key: bytes = DEFAULT
    end_key: bytes = DEFAULT


@_SCHEMA.message("kvrpcpb.SerializableReads")
class SerializableReads(Message):
    key_count: int = DEFAULT
    ranges: list[Range] = DEFAULT


@_SCHEMA.message("kvrpcpb.PrewriteResponse")
class PrewriteResponse(Message):
    region_error: RegionError = DEFAULT
    errors: list[KeyProblem] = DEFAULT
    commit_version: int = DEFAULT
    min_commit_ts: int = DEFAULT
    is_only_copy: bool = DEFAULT


@_SCHEMA.message("kvrpcpb.CommitRequest")
class CommitRequest(Message):
    context: Context = DEFAULT
    start_version: int = DEFAULT
    keys: list[bytes] = DEFAULT
    commit_version: int = DEFAULT


@_SCHEMA.message("kvrpcpb.CommitResponse")
class CommitResponse(Message):
    region_error: RegionError = DEFAULT
    error: KeyProblem = DEFAULT
    min_commit_ts: int = DEFAULT


@_SCHEMA.message("kvrpcpb.TxnHeartBeatRequest")
class TxnHeartBeatRequest(Message):
    context: Context = DEFAULT
    primary_lock: bytes = DEFAULT
    start_version: int = DEFAULT
    advise_lock_ttl: int = DEFAULT


@_SCHEMA.message("kvrpcpb.TxnHeartBeatResponse")
class TxnHeartBeatResponse(Message):
    region_error: RegionError = DEFAULT
    error: KeyProblem = DEFAULT
    lock_ttl: int = DEFAULT


@_SCHEMA.message("kvrpcpb.CheckTxnStatusRequest")
class CheckTxnStatusRequest(Message):
    context: Context = DEFAULT
    primary_key: bytes = DEFAULT
    lock_ts: int = DEFAULT
    current_ts: int = DEFAULT
    met_lock_ttl: int = DEFAULT
    caller_start_ts: int = DEFAULT
    met_pessimistic_lock: bool = DEFAULT
    force_sync_commit: bool = DEFAULT


@_SCHEMA.message("kvrpcpb.CheckTxnStatusResponse")
class CheckTxnStatusResponse(Message):
    region_error: RegionError = DEFAULT
    lock_ttl: int = DEFAULT
    commit_version: int = DEFAULT
    action: int = DEFAULT
    error: KeyProblem = DEFAULT
    is_pushed: bool = DEFAULT


@_SCHEMA.message("kvrpcpb.BatchRollbackRequest")
class BatchRollbackRequest(Message):
    context: Context = DEFAULT
    start_version: int = DEFAULT
    keys: list[bytes] = DEFAULT
    has_failed: bool = DEFAULT
    only_if_incomplete: bool = DEFAULT


@_SCHEMA.message("kvrpcpb.BatchRollbackResponse")
class BatchRollbackResponse(Message):
    region_error: RegionError = DEFAULT
    error: KeyProblem = DEFAULT
    commit_version: int = DEFAULT
    min_commit_ts: int = DEFAULT


@_SCHEMA.message("kvrpcpb.ResolveLockRequest")
class ResolveLockRequest(Message):
    context: Context = DEFAULT
    start_version: int = DEFAULT
    commit_version: int = DEFAULT


@_SCHEMA.message("kvrpcpb.ResolveLockResponse")
class ResolveLockResponse(Message):
    region_error: RegionError = DEFAULT
    error: KeyProblem = DEFAULT


@_SCHEMA.message("kvrpcpb.KeyError")
class KeyProblem(Message):
    locked: LockInfo = DEFAULT
    retryable: str = DEFAULT
    abort: str = DEFAULT
    conflict: WriteConflict = DEFAULT
    refusal: int = DEFAULT


@_SCHEMA.message("kvrpcpb.LockInfo")
class LockInfo(Message):
    primary_lock: bytes = DEFAULT
    lock_version: int = DEFAULT
    key: bytes = DEFAULT
    lock_ttl: int = DEFAULT
    min_commit_ts: int = DEFAULT
    is_async: bool = DEFAULT


@_SCHEMA.message("kvrpcpb.WriteConflict")
class WriteConflict(Message):
    start_ts: int = DEFAULT
    conflict_ts: int = DEFAULT
    key: bytes = DEFAULT
    primary: bytes = DEFAULT
    is_only_locked: bool = DEFAULT


@_SCHEMA.message("kvrpcpb.StoreStatusRequest")
class StoreStatusRequest(Message):
    pass


@_SCHEMA.message("kvrpcpb.StoreStatusResponse")
class StoreStatusResponse(Message):
    region_error: RegionError = DEFAULT
    error: str = DEFAULT
    cluster_id: int = DEFAULT
    store_id: int = DEFAULT
    stores: list[Store] = DEFAULT
    peers: list[PeerStatus] = DEFAULT
    stopped: str = DEFAULT
    has_transactions: bool = DEFAULT
    findings: list[Finding] = DEFAULT


@_SCHEMA.message("kvrpcpb.Finding")
class Finding(Message):
    problem: bytes = DEFAULT
    remedy: str = DEFAULT
    is_note: bool = DEFAULT
    is_remote: bool = DEFAULT


@_SCHEMA.message("kvrpcpb.PeerStatus")
class PeerStatus(Message):
    region: Region = DEFAULT
    role: str = DEFAULT
    term: int = DEFAULT
    leader_store_id: int = DEFAULT
    first_index: int = DEFAULT
    last_index: int = DEFAULT
    committed: int = DEFAULT
    applied: int = DEFAULT
    last_term: int = DEFAULT


@_SCHEMA.message("kvextpb.RawPutWithTTLRequest")
class RawPutWithTTLRequest(Message):
    context: Context = DEFAULT
    key: bytes = DEFAULT
    value: bytes = DEFAULT
    cf: str = DEFAULT
    ttl: int = DEFAULT


@_SCHEMA.message("kvextpb.RawGetKeyTTLRequest")
class RawGetKeyTTLRequest(Message):
    context: Context = DEFAULT
    key: bytes = DEFAULT
    cf: str = DEFAULT


@_SCHEMA.message("kvextpb.RawGetKeyTTLResponse")
class RawGetKeyTTLResponse(Message):
    region_error: RegionError = DEFAULT
    error: str = DEFAULT
    ttl: int = DEFAULT
    not_found: bool = DEFAULT
    refusal: int = DEFAULT


@_SCHEMA.message("kvextpb.RawCASRequest")
class RawCASRequest(Message):
    context: Context = DEFAULT
    key: bytes = DEFAULT
    value: bytes = DEFAULT
    previous_not_exist: bool = DEFAULT
    previous_value: bytes = DEFAULT
    cf: str = DEFAULT
    ttl: int = DEFAULT
    delete: bool = DEFAULT


@_SCHEMA.message("kvextpb.RawCASResponse")
class RawCASResponse(Message):
    region_error: RegionError = DEFAULT
    error: str = DEFAULT
    succeed: bool = DEFAULT
    previous_not_exist: bool = DEFAULT
    previous_value: bytes = DEFAULT
    refusal: int = DEFAULT


@_SCHEMA.message("kvextpb.ChangesRequest")
class ChangesRequest(Message):
    context: Context = DEFAULT
    start_key: bytes = DEFAULT
    start_version: int = DEFAULT
    end_key: bytes = DEFAULT
    after: int = DEFAULT
    until: int = DEFAULT


@_SCHEMA.message("kvextpb.ChangesResponse")
class ChangesResponse(Message):
    region_error: RegionError = DEFAULT
    error: KeyProblem = DEFAULT
    changes: list[Change] = DEFAULT
    locks: list[LockInfo] = DEFAULT
    next_key: bytes = DEFAULT
    next_version: int = DEFAULT


@_SCHEMA.message("kvextpb.Change")
class Change(Message):
    key: bytes = DEFAULT
    commit_version: int = DEFAULT
    value: bytes = DEFAULT


@_SCHEMA.message("kvextpb.LockRequest")
class LockRequest(Message):
    context: Context = DEFAULT
    key: bytes = DEFAULT
    primary_lock: bytes = DEFAULT
    start_version: int = DEFAULT
    lock_ttl: int = DEFAULT
    is_first_lock: bool = DEFAULT
    wait_timeout: int = DEFAULT
    more_keys: list[bytes] = DEFAULT
    waited_ms: int = DEFAULT
    is_repeatable: bool = DEFAULT


@_SCHEMA.message("kvextpb.LockResponse")
class LockResponse(Message):
    region_error: RegionError = DEFAULT
    error: KeyProblem = DEFAULT
    held_by: int = DEFAULT
    deadlock: list[LockWait] = DEFAULT
    value: bytes = DEFAULT
    commit_version: int = DEFAULT
    more: list[LockedValue] = DEFAULT
    pause_ms: int = DEFAULT


@_SCHEMA.message("kvextpb.LockedValue")
class LockedValue(Message):
    value: bytes = DEFAULT
    commit_version: int = DEFAULT


@_SCHEMA.message("kvextpb.LockWait")
class LockWait(Message):
    waiter: int = DEFAULT
    owner: int = DEFAULT
    key: bytes = DEFAULT
    tag: bytes = DEFAULT
    waited_ms: int = DEFAULT


@_SCHEMA.message("kvextpb.RangesRequest")
class RangesRequest(Message):
    context: Context = DEFAULT
    ranges: list[Range] = DEFAULT
    start_version: int = DEFAULT
    commit_version: int = DEFAULT
    reservation: Reservation = DEFAULT


@_SCHEMA.message("kvextpb.Reservation")
class Reservation(Message):
    id: int = DEFAULT
    since: int = DEFAULT
    ttl_ms: int = DEFAULT


@_SCHEMA.message("kvextpb.RangesResponse")
class RangesResponse(Message):
    region_error: RegionError = DEFAULT
    error: KeyProblem = DEFAULT
    resume_key: bytes = DEFAULT


@_SCHEMA.message("kvextpb.CallBatch")
class CallBatch(Message):
    ids: list[int] = DEFAULT
    codes: list[int] = DEFAULT
    sizes: list[int] = DEFAULT
    bodies: bytes = DEFAULT


@_SCHEMA.message("schedulerpb.ClockHistory.Period")
class ClockPeriod(Message):
    first_ms: int = DEFAULT
    last_ms: int = DEFAULT
    error_ms: int = DEFAULT
    steady_since_ms: int = DEFAULT


@_SCHEMA.message("schedulerpb.ClockHistory.Jump")
class Jump(Message):
    from_ms: int = DEFAULT
    to_ms: int = DEFAULT


RAW_MODE_RAW_RECORDS = 0
RAW_MODE_RAW_PLAIN_BOUNDS = 1
RAW_MODE_RAW_ENCODED_BOUNDS = 2
REFUSAL_NO_REFUSAL = 0
REFUSAL_BAD_REQUEST = 1
REFUSAL_WRONG_STATE = 2
REFUSAL_ENCODED_BOUNDS = 3
REFUSAL_OUT_OF_RESOURCES = 4
REFUSAL_STORE_FAILURE = 5
OP_PUT = 0
OP_DEL = 1
OP_ROLLBACK = 2
OP_LOCK = 3
GET_MEMBERS = Method(
    "/schedulerpb.Scheduler/GetMembers",
    GetMembersRequest, GetMembersResponse, None
)
TSO = Method(
    "/schedulerpb.Scheduler/Tso",
    TsoRequest, TsoResponse, None
)
GET_ALL_STORES = Method(
    "/schedulerpb.Scheduler/GetAllStores",
    GetAllStoresRequest, GetAllStoresResponse, None
)
SCAN_REGIONS = Method(
    "/schedulerpb.Scheduler/ScanRegions",
    ScanRegionsRequest, ScanRegionsResponse, None
)
GET_GC_SAFE_POINT = Method(
    "/schedulerpb.Scheduler/GetGCSafePoint",
    GetGCSafePointRequest, GetGCSafePointResponse, None
)
UPDATE_GC_SAFE_POINT = Method(
    "/schedulerpb.Scheduler/UpdateGCSafePoint",
    UpdateGCSafePointRequest, UpdateGCSafePointResponse, None
)
RAW_GET = Method(
    "/tinykvpb.TinyKv/RawGet",
    RawGetRequest, RawGetResponse, 1
)
RAW_PUT = Method(
    "/tinykvpb.TinyKv/RawPut",
    RawPutRequest, RawPutResponse, 2
)
RAW_DELETE = Method(
    "/tinykvpb.TinyKv/RawDelete",
    RawDeleteRequest, RawDeleteResponse, 3
)
RAW_SCAN = Method(
    "/tinykvpb.TinyKv/RawScan",
    RawScanRequest, RawScanResponse, None
)
RAW_PUT_WITH_TTL = Method(
    "/tinykvpb.TinyKv/RawPutWithTTL",
    RawPutWithTTLRequest, RawPutResponse, None
)
RAW_GET_KEY_TTL = Method(
    "/tinykvpb.TinyKv/RawGetKeyTTL",
    RawGetKeyTTLRequest, RawGetKeyTTLResponse, None
)
RAW_COMPARE_AND_SWAP = Method(
    "/tinykvpb.TinyKv/RawCompareAndSwap",
    RawCASRequest, RawCASResponse, None
)
KV_GET = Method(
    "/tinykvpb.TinyKv/KvGet",
    GetRequest, GetResponse, 4
)
KV_BATCH_GET = Method(
    "/tinykvpb.TinyKv/KvBatchGet",
    BatchGetRequest, BatchGetResponse, 7
)
KV_SCAN = Method(
    "/tinykvpb.TinyKv/KvScan",
    ScanRequest, ScanResponse, None
)
KV_CHANGES = Method(
    "/tinykvpb.TinyKv/KvChanges",
    ChangesRequest, ChangesResponse, None
)
KV_LOCK = Method(
    "/tinykvpb.TinyKv/KvLock",
    LockRequest, LockResponse, None
)
KV_PREWRITE = Method(
    "/tinykvpb.TinyKv/KvPrewrite",
    PrewriteRequest, PrewriteResponse, 5
)
KV_COMMIT = Method(
    "/tinykvpb.TinyKv/KvCommit",
    CommitRequest, CommitResponse, 6
)
KV_BATCH_ROLLBACK = Method(
    "/tinykvpb.TinyKv/KvBatchRollback",
    BatchRollbackRequest, BatchRollbackResponse, None
)
KV_CHECK_TXN_STATUS = Method(
    "/tinykvpb.TinyKv/KvCheckTxnStatus",
    CheckTxnStatusRequest, CheckTxnStatusResponse, None
)
KV_RESOLVE_LOCK = Method(
    "/tinykvpb.TinyKv/KvResolveLock",
    ResolveLockRequest, ResolveLockResponse, None
)
KV_TXN_HEART_BEAT = Method(
    "/tinykvpb.TinyKv/KvTxnHeartBeat",
    TxnHeartBeatRequest, TxnHeartBeatResponse, None
)
KV_CHECK_READS = Method(
    "/tinykvpb.TinyKv/KvCheckReads",
    RangesRequest, RangesResponse, None
)
KV_RESERVE = Method(
    "/tinykvpb.TinyKv/KvReserve",
    RangesRequest, RangesResponse, None
)
BATCH_CALLS = Method(
    "/tinykvpb.TinyKv/BatchCalls",
    CallBatch, CallBatch, None
)
STORE_STATUS = Method(
    "/tinykvpb.TinyKv/StoreStatus",
    StoreStatusRequest, StoreStatusResponse, None
)
