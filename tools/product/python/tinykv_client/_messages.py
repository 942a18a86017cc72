"""The messages and calls of proto/. Do not edit: generate_messages.py writes them."""

from __future__ import annotations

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
    "cHJvdG8zCpwUChFzY2hlZHVsZXJwYi5wcm90bxILc2NoZWR1bGVycGIaDWVyYWZ0cGIucHJvdG8aDG1ldGFwYi5wcm90"
    "byIjCg1SZXF1ZXN0SGVhZGVyEhIKCmNsdXN0ZXJfaWQYASABKAQiRwoOUmVzcG9uc2VIZWFkZXISEgoKY2x1c3Rlcl9p"
    "ZBgBIAEoBBIhCgVlcnJvchgCIAEoCzISLnNjaGVkdWxlcnBiLkVycm9yIj4KBUVycm9yEiQKBHR5cGUYASABKA4yFi5z"
    "Y2hlZHVsZXJwYi5FcnJvclR5cGUSDwoHbWVzc2FnZRgCIAEoCSI/ChFHZXRNZW1iZXJzUmVxdWVzdBIqCgZoZWFkZXIY"
    "ASABKAsyGi5zY2hlZHVsZXJwYi5SZXF1ZXN0SGVhZGVyIrYBChJHZXRNZW1iZXJzUmVzcG9uc2USKwoGaGVhZGVyGAEg"
    "ASgLMhsuc2NoZWR1bGVycGIuUmVzcG9uc2VIZWFkZXISJAoHbWVtYmVycxgCIAMoCzITLnNjaGVkdWxlcnBiLk1lbWJl"
    "chIjCgZsZWFkZXIYAyABKAsyEy5zY2hlZHVsZXJwYi5NZW1iZXISKAoLZXRjZF9sZWFkZXIYBCABKAsyEy5zY2hlZHVs"
    "ZXJwYi5NZW1iZXIiagoGTWVtYmVyEgwKBG5hbWUYASABKAkSEQoJbWVtYmVyX2lkGAIgASgEEhEKCXBlZXJfdXJscxgD"
    "IAMoCRITCgtjbGllbnRfdXJscxgEIAMoCRIXCg9sZWFkZXJfcHJpb3JpdHkYBSABKAUiRwoKVHNvUmVxdWVzdBIqCgZo"
    "ZWFkZXIYASABKAsyGi5zY2hlZHVsZXJwYi5SZXF1ZXN0SGVhZGVyEg0KBWNvdW50GAIgASgNInQKC1Rzb1Jlc3BvbnNl"
    "EisKBmhlYWRlchgBIAEoCzIbLnNjaGVkdWxlcnBiLlJlc3BvbnNlSGVhZGVyEg0KBWNvdW50GAIgASgNEikKCXRpbWVz"
    "dGFtcBgDIAEoCzIWLnNjaGVkdWxlcnBiLlRpbWVzdGFtcCIuCglUaW1lc3RhbXASEAoIcGh5c2ljYWwYASABKAMSDwoH"
    "bG9naWNhbBgCIAEoAyJjChNHZXRBbGxTdG9yZXNSZXF1ZXN0EioKBmhlYWRlchgBIAEoCzIaLnNjaGVkdWxlcnBiLlJl"
    "cXVlc3RIZWFkZXISIAoYZXhjbHVkZV90b21ic3RvbmVfc3RvcmVzGAIgASgIIo4BChRHZXRBbGxTdG9yZXNSZXNwb25z"
    "ZRIrCgZoZWFkZXIYASABKAsyGy5zY2hlZHVsZXJwYi5SZXNwb25zZUhlYWRlchIdCgZzdG9yZXMYAiADKAsyDS5tZXRh"
    "cGIuU3RvcmUSKgoIc3RhdHVzZXMYZCADKAsyGC5zY2hlZHVsZXJwYi5TdG9yZVN0YXR1cyJ0CgtTdG9yZVN0YXR1cxIm"
    "CgVzdGF0cxgBIAEoCzIXLnNjaGVkdWxlcnBiLlN0b3JlU3RhdHMSFgoOc2lsZW50X3NlY29uZHMYAiABKAQSFAoMbGVh"
    "ZGVyX2NvdW50GAMgASgNEg8KB2lzX2RlYWQYBCABKAgicwoSU2NhblJlZ2lvbnNSZXF1ZXN0EioKBmhlYWRlchgBIAEo"
    "CzIaLnNjaGVkdWxlcnBiLlJlcXVlc3RIZWFkZXISEQoJc3RhcnRfa2V5GAIgASgMEg0KBWxpbWl0GAMgASgFEg8KB2Vu"
    "ZF9rZXkYBCABKAwiggEKE1NjYW5SZWdpb25zUmVzcG9uc2USKwoGaGVhZGVyGAEgASgLMhsuc2NoZWR1bGVycGIuUmVz"
    "cG9uc2VIZWFkZXISHwoHcmVnaW9ucxgCIAMoCzIOLm1ldGFwYi5SZWdpb24SHQoHbGVhZGVycxgDIAMoCzIMLm1ldGFw"
    "Yi5QZWVyIs0ECgpTdG9yZVN0YXRzEhAKCHN0b3JlX2lkGAEgASgEEhAKCGNhcGFjaXR5GAIgASgEEhEKCWF2YWlsYWJs"
    "ZRgDIAEoBBIUCgxyZWdpb25fY291bnQYBCABKA0SGgoSc2VuZGluZ19zbmFwX2NvdW50GAUgASgNEhwKFHJlY2Vpdmlu"
    "Z19zbmFwX2NvdW50GAYgASgNEhIKCnN0YXJ0X3RpbWUYByABKA0SGwoTYXBwbHlpbmdfc25hcF9jb3VudBgIIAEoDRIP"
    "Cgdpc19idXN5GAkgASgIEhEKCXVzZWRfc2l6ZRgKIAEoBBIrCghpbnRlcnZhbBgPIAEoCzIZLnNjaGVkdWxlcnBiLlRp"
    "bWVJbnRlcnZhbBIrCgpjcHVfdXNhZ2VzGBAgAygLMhcuc2NoZWR1bGVycGIuUmVjb3JkUGFpchIuCg1yZWFkX2lvX3Jh"
    "dGVzGBEgAygLMhcuc2NoZWR1bGVycGIuUmVjb3JkUGFpchIvCg53cml0ZV9pb19yYXRlcxgSIAMoCzIXLnNjaGVkdWxl"
    "cnBiLlJlY29yZFBhaXISLQoMb3BfbGF0ZW5jaWVzGBMgAygLMhcuc2NoZWR1bGVycGIuUmVjb3JkUGFpchIbChNyZXF1"
    "ZXN0c19wZXJfc2Vjb25kGGQgASgEEhQKDHJlZ2lvbl9ieXRlcxhlIAEoBBIXCg9yZWdpb25fcmVxdWVzdHMYZiABKAQS"
    "EgoKaW5nZXN0aW9ucxhnIAEoBBITCgtpc19zdG9wcGluZxhuIAEoCEoECAsQDyI+CgxUaW1lSW50ZXJ2YWwSFwoPc3Rh"
    "cnRfdGltZXN0YW1wGAEgASgEEhUKDWVuZF90aW1lc3RhbXAYAiABKAQiKAoKUmVjb3JkUGFpchILCgNrZXkYASABKAkS"
    "DQoFdmFsdWUYAiABKAQihAEKGFVwZGF0ZUdDU2FmZVBvaW50UmVxdWVzdBIqCgZoZWFkZXIYASABKAsyGi5zY2hlZHVs"
    "ZXJwYi5SZXF1ZXN0SGVhZGVyEhIKCnNhZmVfcG9pbnQYAiABKAQSKAoEaG9sZBhkIAEoCzIaLnNjaGVkdWxlcnBiLlNh"
    "ZmVQb2ludEhvbGQiMQoNU2FmZVBvaW50SG9sZBIRCgl0aW1lc3RhbXAYASABKAQSDQoFdW50aWwYAiABKAQiYAoZVXBk"
    "YXRlR0NTYWZlUG9pbnRSZXNwb25zZRIrCgZoZWFkZXIYASABKAsyGy5zY2hlZHVsZXJwYi5SZXNwb25zZUhlYWRlchIW"
    "Cg5uZXdfc2FmZV9wb2ludBgCIAEoBCqVAQoJRXJyb3JUeXBlEgYKAk9LEAASCwoHVU5LTk9XThABEhQKEE5PVF9CT09U"
    "U1RSQVBQRUQQAhITCg9TVE9SRV9UT01CU1RPTkUQAxIYChRBTFJFQURZX0JPT1RTVFJBUFBFRBAEEhgKFElOQ09NUEFU"
    "SUJMRV9WRVJTSU9OEAUSFAoQUkVHSU9OX05PVF9GT1VORBAGYgZwcm90bzMKsgYKDWVycm9ycGIucHJvdG8SB2Vycm9y"
    "cGIaDG1ldGFwYi5wcm90byLsAgoFRXJyb3ISDwoHbWVzc2FnZRgBIAEoCRImCgpub3RfbGVhZGVyGAIgASgLMhIuZXJy"
    "b3JwYi5Ob3RMZWFkZXISMQoQcmVnaW9uX25vdF9mb3VuZBgDIAEoCzIXLmVycm9ycGIuUmVnaW9uTm90Rm91bmQSMgoR"
    "a2V5X25vdF9pbl9yZWdpb24YBCABKAsyFy5lcnJvcnBiLktleU5vdEluUmVnaW9uEi8KD2Vwb2NoX25vdF9tYXRjaBgF"
    "IAEoCzIWLmVycm9ycGIuRXBvY2hOb3RNYXRjaBIsCg1zdGFsZV9jb21tYW5kGAcgASgLMhUuZXJyb3JwYi5TdGFsZUNv"
    "bW1hbmQSLwoPc3RvcmVfbm90X21hdGNoGAggASgLMhYuZXJyb3JwYi5TdG9yZU5vdE1hdGNoEi0KDnNlcnZlcl9pc19i"
    "dXN5GGQgASgLMhUuZXJyb3JwYi5TZXJ2ZXJJc0J1c3lKBAgGEAciVAoJTm90TGVhZGVyEhEKCXJlZ2lvbl9pZBgBIAEo"
    "BBIcCgZsZWFkZXIYAiABKAsyDC5tZXRhcGIuUGVlchIWCg5sZWFkZXJfYWRkcmVzcxhkIAEoCSJCCg1TdG9yZU5vdE1h"
    "dGNoEhgKEHJlcXVlc3Rfc3RvcmVfaWQYASABKAQSFwoPYWN0dWFsX3N0b3JlX2lkGAIgASgEIiMKDlJlZ2lvbk5vdEZv"
    "dW5kEhEKCXJlZ2lvbl9pZBgBIAEoBCJUCg5LZXlOb3RJblJlZ2lvbhILCgNrZXkYASABKAwSEQoJcmVnaW9uX2lkGAIg"
    "ASgEEhEKCXN0YXJ0X2tleRgDIAEoDBIPCgdlbmRfa2V5GAQgASgMIjgKDUVwb2NoTm90TWF0Y2gSJwoPY3VycmVudF9y"
    "ZWdpb25zGAEgAygLMg4ubWV0YXBiLlJlZ2lvbiIOCgxTdGFsZUNvbW1hbmQiNAoMU2VydmVySXNCdXN5Eg4KBnJlYXNv"
    "bhgBIAEoCRIUCgxpc19kaXNrX2Z1bGwYZCABKAhiBnByb3RvMwrlJwoNa3ZycGNwYi5wcm90bxIHa3ZycGNwYhoNZXJy"
    "b3JwYi5wcm90bxoMbWV0YXBiLnByb3RvIrEBCgdDb250ZXh0EhEKCXJlZ2lvbl9pZBgBIAEoBBIpCgxyZWdpb25fZXBv"
    "Y2gYAiABKAsyEy5tZXRhcGIuUmVnaW9uRXBvY2gSGgoEcGVlchgDIAEoCzIMLm1ldGFwYi5QZWVyEgwKBHRlcm0YBSAB"
    "KAQSIgoIcmF3X21vZGUYbiABKA4yEC5rdnJwY3BiLlJhd01vZGUSFAoMcGFzc2VkX2xvY2tzGGQgAygESgQIBBAFIksK"
    "DVJhd0dldFJlcXVlc3QSIQoHY29udGV4dBgBIAEoCzIQLmt2cnBjcGIuQ29udGV4dBILCgNrZXkYAiABKAwSCgoCY2YY"
    "AyABKAkiigEKDlJhd0dldFJlc3BvbnNlEiQKDHJlZ2lvbl9lcnJvchgBIAEoCzIOLmVycm9ycGIuRXJyb3ISDQoFZXJy"
    "b3IYAiABKAkSDQoFdmFsdWUYAyABKAwSEQoJbm90X2ZvdW5kGAQgASgIEiEKB3JlZnVzYWwYbiABKA4yEC5rdnJwY3Bi"
    "LlJlZnVzYWwiWgoNUmF3UHV0UmVxdWVzdBIhCgdjb250ZXh0GAEgASgLMhAua3ZycGNwYi5Db250ZXh0EgsKA2tleRgC"
    "IAEoDBINCgV2YWx1ZRgDIAEoDBIKCgJjZhgEIAEoCSJoCg5SYXdQdXRSZXNwb25zZRIkCgxyZWdpb25fZXJyb3IYASAB"
    "KAsyDi5lcnJvcnBiLkVycm9yEg0KBWVycm9yGAIgASgJEiEKB3JlZnVzYWwYbiABKA4yEC5rdnJwY3BiLlJlZnVzYWwi"
    "TgoQUmF3RGVsZXRlUmVxdWVzdBIhCgdjb250ZXh0GAEgASgLMhAua3ZycGNwYi5Db250ZXh0EgsKA2tleRgCIAEoDBIK"
    "CgJjZhgDIAEoCSJrChFSYXdEZWxldGVSZXNwb25zZRIkCgxyZWdpb25fZXJyb3IYASABKAsyDi5lcnJvcnBiLkVycm9y"
    "Eg0KBWVycm9yGAIgASgJEiEKB3JlZnVzYWwYbiABKA4yEC5rdnJwY3BiLlJlZnVzYWwihgEKDlJhd1NjYW5SZXF1ZXN0"
    "EiEKB2NvbnRleHQYASABKAsyEC5rdnJwY3BiLkNvbnRleHQSEQoJc3RhcnRfa2V5GAIgASgMEg0KBWxpbWl0GAMgASgN"
    "EgoKAmNmGAQgASgJEhIKCnBhcnRpYWxfb2sYZCABKAgSDwoHZW5kX2tleRhlIAEoDCKnAQoPUmF3U2NhblJlc3BvbnNl"
    "EiQKDHJlZ2lvbl9lcnJvchgBIAEoCzIOLmVycm9ycGIuRXJyb3ISDQoFZXJyb3IYAiABKAkSHAoDa3ZzGAMgAygLMg8u"
    "a3ZycGNwYi5LdlBhaXISDAoEbW9yZRhkIAEoCBIQCghuZXh0X2tleRhlIAEoDBIhCgdyZWZ1c2FsGG4gASgOMhAua3Zy"
    "cGNwYi5SZWZ1c2FsIkYKBkt2UGFpchIgCgVlcnJvchgBIAEoCzIRLmt2cnBjcGIuS2V5RXJyb3ISCwoDa2V5GAIgASgM"
    "Eg0KBXZhbHVlGAMgASgMIk0KCkdldFJlcXVlc3QSIQoHY29udGV4dBgBIAEoCzIQLmt2cnBjcGIuQ29udGV4dBILCgNr"
    "ZXkYAiABKAwSDwoHdmVyc2lvbhgDIAEoBCJ3CgtHZXRSZXNwb25zZRIkCgxyZWdpb25fZXJyb3IYASABKAsyDi5lcnJv"
    "cnBiLkVycm9yEiAKBWVycm9yGAIgASgLMhEua3ZycGNwYi5LZXlFcnJvchINCgV2YWx1ZRgDIAEoDBIRCglub3RfZm91"
    "bmQYBCABKAgiUwoPQmF0Y2hHZXRSZXF1ZXN0EiEKB2NvbnRleHQYASABKAsyEC5rdnJwY3BiLkNvbnRleHQSDAoEa2V5"
    "cxgCIAMoDBIPCgd2ZXJzaW9uGAMgASgEIlgKEEJhdGNoR2V0UmVzcG9uc2USJAoMcmVnaW9uX2Vycm9yGAEgASgLMg4u"
    "ZXJyb3JwYi5FcnJvchIeCgVwYWlycxgCIAMoCzIPLmt2cnBjcGIuS3ZQYWlyIoUBCgtTY2FuUmVxdWVzdBIhCgdjb250"
    "ZXh0GAEgASgLMhAua3ZycGNwYi5Db250ZXh0EhEKCXN0YXJ0X2tleRgCIAEoDBINCgVsaW1pdBgDIAEoDRIPCgd2ZXJz"
    "aW9uGAQgASgEEg8KB2VuZF9rZXkYZCABKAwSDwoHcmV2ZXJzZRhlIAEoCCJUCgxTY2FuUmVzcG9uc2USJAoMcmVnaW9u"
    "X2Vycm9yGAEgASgLMg4uZXJyb3JwYi5FcnJvchIeCgVwYWlycxgCIAMoCzIPLmt2cnBjcGIuS3ZQYWlyIlYKCE11dGF0"
    "aW9uEhcKAm9wGAEgASgOMgsua3ZycGNwYi5PcBILCgNrZXkYAiABKAwSDQoFdmFsdWUYAyABKAwSFQoNZm9yX3VwZGF0"
    "ZV90cxhkIAEoBCKdAgoPUHJld3JpdGVSZXF1ZXN0EiEKB2NvbnRleHQYASABKAsyEC5rdnJwY3BiLkNvbnRleHQSJAoJ"
    "bXV0YXRpb25zGAIgAygLMhEua3ZycGNwYi5NdXRhdGlvbhIUCgxwcmltYXJ5X2xvY2sYAyABKAwSFQoNc3RhcnRfdmVy"
    "c2lvbhgEIAEoBBIQCghsb2NrX3R0bBgFIAEoBBIRCglrZXlfY291bnQYZCABKA0SFQoNbWluX2NvbW1pdF90cxhlIAEo"
    "BBIYChB1c2VfYXN5bmNfY29tbWl0GGYgASgIEhMKC3NlY29uZGFyaWVzGGcgAygMEikKBXJlYWRzGGggASgLMhoua3Zy"
    "cGNwYi5TZXJpYWxpemFibGVSZWFkcyIrCgVSYW5nZRIRCglzdGFydF9rZXkYASABKAwSDwoHZW5kX2tleRgCIAEoDCJG"
    "ChFTZXJpYWxpemFibGVSZWFkcxIRCglrZXlfY291bnQYASABKA0SHgoGcmFuZ2VzGAIgAygLMg4ua3ZycGNwYi5SYW5n"
    "ZSKgAQoQUHJld3JpdGVSZXNwb25zZRIkCgxyZWdpb25fZXJyb3IYASABKAsyDi5lcnJvcnBiLkVycm9yEiEKBmVycm9y"
    "cxgCIAMoCzIRLmt2cnBjcGIuS2V5RXJyb3ISFgoOY29tbWl0X3ZlcnNpb24YZCABKAQSFQoNbWluX2NvbW1pdF90cxhl"
    "IAEoBBIUCgxpc19vbmx5X2NvcHkYZiABKAgibwoNQ29tbWl0UmVxdWVzdBIhCgdjb250ZXh0GAEgASgLMhAua3ZycGNw"
    "Yi5Db250ZXh0EhUKDXN0YXJ0X3ZlcnNpb24YAiABKAQSDAoEa2V5cxgDIAMoDBIWCg5jb21taXRfdmVyc2lvbhgEIAEo"
    "BCJvCg5Db21taXRSZXNwb25zZRIkCgxyZWdpb25fZXJyb3IYASABKAsyDi5lcnJvcnBiLkVycm9yEiAKBWVycm9yGAIg"
    "ASgLMhEua3ZycGNwYi5LZXlFcnJvchIVCg1taW5fY29tbWl0X3RzGGQgASgEIn4KE1R4bkhlYXJ0QmVhdFJlcXVlc3QS"
    "IQoHY29udGV4dBgBIAEoCzIQLmt2cnBjcGIuQ29udGV4dBIUCgxwcmltYXJ5X2xvY2sYAiABKAwSFQoNc3RhcnRfdmVy"
    "c2lvbhgDIAEoBBIXCg9hZHZpc2VfbG9ja190dGwYBCABKAQicAoUVHhuSGVhcnRCZWF0UmVzcG9uc2USJAoMcmVnaW9u"
    "X2Vycm9yGAEgASgLMg4uZXJyb3JwYi5FcnJvchIgCgVlcnJvchgCIAEoCzIRLmt2cnBjcGIuS2V5RXJyb3ISEAoIbG9j"
    "a190dGwYAyABKAQi3AEKFUNoZWNrVHhuU3RhdHVzUmVxdWVzdBIhCgdjb250ZXh0GAEgASgLMhAua3ZycGNwYi5Db250"
    "ZXh0EhMKC3ByaW1hcnlfa2V5GAIgASgMEg8KB2xvY2tfdHMYAyABKAQSEgoKY3VycmVudF90cxgEIAEoBBIUCgxtZXRf"
    "bG9ja190dGwYZCABKAQSFwoPY2FsbGVyX3N0YXJ0X3RzGGUgASgEEhwKFG1ldF9wZXNzaW1pc3RpY19sb2NrGGYgASgI"
    "EhkKEWZvcmNlX3N5bmNfY29tbWl0GGcgASgIIr4BChZDaGVja1R4blN0YXR1c1Jlc3BvbnNlEiQKDHJlZ2lvbl9lcnJv"
    "chgBIAEoCzIOLmVycm9ycGIuRXJyb3ISEAoIbG9ja190dGwYAiABKAQSFgoOY29tbWl0X3ZlcnNpb24YAyABKAQSHwoG"
    "YWN0aW9uGAQgASgOMg8ua3ZycGNwYi5BY3Rpb24SIAoFZXJyb3IYZCABKAsyES5rdnJwY3BiLktleUVycm9yEhEKCWlz"
    "X3B1c2hlZBhlIAEoCCKOAQoUQmF0Y2hSb2xsYmFja1JlcXVlc3QSIQoHY29udGV4dBgBIAEoCzIQLmt2cnBjcGIuQ29u"
    "dGV4dBIVCg1zdGFydF92ZXJzaW9uGAIgASgEEgwKBGtleXMYAyADKAwSEgoKaGFzX2ZhaWxlZBhuIAEoCBIaChJvbmx5"
    "X2lmX2luY29tcGxldGUYbyABKAgijgEKFUJhdGNoUm9sbGJhY2tSZXNwb25zZRIkCgxyZWdpb25fZXJyb3IYASABKAsy"
    "Di5lcnJvcnBiLkVycm9yEiAKBWVycm9yGAIgASgLMhEua3ZycGNwYi5LZXlFcnJvchIWCg5jb21taXRfdmVyc2lvbhhu"
    "IAEoBBIVCg1taW5fY29tbWl0X3RzGG8gASgEImYKElJlc29sdmVMb2NrUmVxdWVzdBIhCgdjb250ZXh0GAEgASgLMhAu"
    "a3ZycGNwYi5Db250ZXh0EhUKDXN0YXJ0X3ZlcnNpb24YAiABKAQSFgoOY29tbWl0X3ZlcnNpb24YAyABKAQiXQoTUmVz"
    "b2x2ZUxvY2tSZXNwb25zZRIkCgxyZWdpb25fZXJyb3IYASABKAsyDi5lcnJvcnBiLkVycm9yEiAKBWVycm9yGAIgASgL"
    "MhEua3ZycGNwYi5LZXlFcnJvciKcAQoIS2V5RXJyb3ISIQoGbG9ja2VkGAEgASgLMhEua3ZycGNwYi5Mb2NrSW5mbxIR"
    "CglyZXRyeWFibGUYAiABKAkSDQoFYWJvcnQYAyABKAkSKAoIY29uZmxpY3QYBCABKAsyFi5rdnJwY3BiLldyaXRlQ29u"
    "ZmxpY3QSIQoHcmVmdXNhbBhuIAEoDjIQLmt2cnBjcGIuUmVmdXNhbCJ+CghMb2NrSW5mbxIUCgxwcmltYXJ5X2xvY2sY"
    "ASABKAwSFAoMbG9ja192ZXJzaW9uGAIgASgEEgsKA2tleRgDIAEoDBIQCghsb2NrX3R0bBgEIAEoBBIVCg1taW5fY29t"
    "bWl0X3RzGGUgASgEEhAKCGlzX2FzeW5jGGYgASgIImwKDVdyaXRlQ29uZmxpY3QSEAoIc3RhcnRfdHMYASABKAQSEwoL"
    "Y29uZmxpY3RfdHMYAiABKAQSCwoDa2V5GAMgASgMEg8KB3ByaW1hcnkYBCABKAwSFgoOaXNfb25seV9sb2NrZWQYbiAB"
    "KAgiFAoSU3RvcmVTdGF0dXNSZXF1ZXN0IoICChNTdG9yZVN0YXR1c1Jlc3BvbnNlEiQKDHJlZ2lvbl9lcnJvchgBIAEo"
    "CzIOLmVycm9ycGIuRXJyb3ISDQoFZXJyb3IYAiABKAkSEgoKY2x1c3Rlcl9pZBgDIAEoBBIQCghzdG9yZV9pZBgEIAEo"
    "BBIdCgZzdG9yZXMYBSADKAsyDS5tZXRhcGIuU3RvcmUSIgoFcGVlcnMYBiADKAsyEy5rdnJwY3BiLlBlZXJTdGF0dXMS"
    "DwoHc3RvcHBlZBgHIAEoCRIYChBoYXNfdHJhbnNhY3Rpb25zGAggASgIEiIKCGZpbmRpbmdzGAkgAygLMhAua3ZycGNw"
    "Yi5GaW5kaW5nIjsKB0ZpbmRpbmcSDwoHcHJvYmxlbRgBIAEoDBIOCgZyZW1lZHkYAiABKAkSDwoHaXNfbm90ZRgDIAEo"
    "CCLBAQoKUGVlclN0YXR1cxIeCgZyZWdpb24YASABKAsyDi5tZXRhcGIuUmVnaW9uEgwKBHJvbGUYAiABKAkSDAoEdGVy"
    "bRgDIAEoBBIXCg9sZWFkZXJfc3RvcmVfaWQYBCABKAQSEwoLZmlyc3RfaW5kZXgYBSABKAQSEgoKbGFzdF9pbmRleBgG"
    "IAEoBBIRCgljb21taXR0ZWQYByABKAQSDwoHYXBwbGllZBgIIAEoBBIRCglsYXN0X3Rlcm0YCSABKAQqQwoHUmF3TW9k"
    "ZRIOCgpSYXdSZWNvcmRzEAASEgoOUmF3UGxhaW5Cb3VuZHMQARIUChBSYXdFbmNvZGVkQm91bmRzEAIqcQoHUmVmdXNh"
    "bBINCglOb1JlZnVzYWwQABIOCgpCYWRSZXF1ZXN0EAESDgoKV3JvbmdTdGF0ZRACEhEKDUVuY29kZWRCb3VuZHMQAxIS"
    "Cg5PdXRPZlJlc291cmNlcxAEEhAKDFN0b3JlRmFpbHVyZRAFKi4KAk9wEgcKA1B1dBAAEgcKA0RlbBABEgwKCFJvbGxi"
    "YWNrEAISCAoETG9jaxADKkcKBkFjdGlvbhIMCghOb0FjdGlvbhAAEhUKEVRUTEV4cGlyZVJvbGxiYWNrEAESGAoUTG9j"
    "a05vdEV4aXN0Um9sbGJhY2sQAmIGcHJvdG8zCkYKEWNvcHJvY2Vzc29yLnByb3RvEgtjb3Byb2Nlc3NvchoNZXJyb3Jw"
    "Yi5wcm90bxoNa3ZycGNwYi5wcm90b2IGcHJvdG8zCvEQCg1rdmV4dHBiLnByb3RvEgdrdmV4dHBiGg1lcnJvcnBiLnBy"
    "b3RvGg1rdnJwY3BiLnByb3RvIm4KFFJhd1B1dFdpdGhUVExSZXF1ZXN0EiEKB2NvbnRleHQYASABKAsyEC5rdnJwY3Bi"
    "LkNvbnRleHQSCwoDa2V5GAIgASgMEg0KBXZhbHVlGAMgASgMEgoKAmNmGAQgASgJEgsKA3R0bBgFIAEoBCJRChNSYXdH"
    "ZXRLZXlUVExSZXF1ZXN0EiEKB2NvbnRleHQYASABKAsyEC5rdnJwY3BiLkNvbnRleHQSCwoDa2V5GAIgASgMEgoKAmNm"
    "GAMgASgJIo4BChRSYXdHZXRLZXlUVExSZXNwb25zZRIkCgxyZWdpb25fZXJyb3IYASABKAsyDi5lcnJvcnBiLkVycm9y"
    "Eg0KBWVycm9yGAIgASgJEgsKA3R0bBgDIAEoBBIRCglub3RfZm91bmQYBCABKAgSIQoHcmVmdXNhbBhuIAEoDjIQLmt2"
    "cnBjcGIuUmVmdXNhbCKrAQoNUmF3Q0FTUmVxdWVzdBIhCgdjb250ZXh0GAEgASgLMhAua3ZycGNwYi5Db250ZXh0EgsK"
    "A2tleRgCIAEoDBINCgV2YWx1ZRgDIAEoDBIaChJwcmV2aW91c19ub3RfZXhpc3QYBCABKAgSFgoOcHJldmlvdXNfdmFs"
    "dWUYBSABKAwSCgoCY2YYBiABKAkSCwoDdHRsGAcgASgEEg4KBmRlbGV0ZRgIIAEoCCKtAQoOUmF3Q0FTUmVzcG9uc2US"
    "JAoMcmVnaW9uX2Vycm9yGAEgASgLMg4uZXJyb3JwYi5FcnJvchINCgVlcnJvchgCIAEoCRIPCgdzdWNjZWVkGAMgASgI"
    "EhoKEnByZXZpb3VzX25vdF9leGlzdBgEIAEoCBIWCg5wcmV2aW91c192YWx1ZRgFIAEoDBIhCgdyZWZ1c2FsGG4gASgO"
    "MhAua3ZycGNwYi5SZWZ1c2FsIowBCg5DaGFuZ2VzUmVxdWVzdBIhCgdjb250ZXh0GAEgASgLMhAua3ZycGNwYi5Db250"
    "ZXh0EhEKCXN0YXJ0X2tleRgCIAEoDBIVCg1zdGFydF92ZXJzaW9uGAMgASgEEg8KB2VuZF9rZXkYBCABKAwSDQoFYWZ0"
    "ZXIYBSABKAQSDQoFdW50aWwYBiABKAQixQEKD0NoYW5nZXNSZXNwb25zZRIkCgxyZWdpb25fZXJyb3IYASABKAsyDi5l"
    "cnJvcnBiLkVycm9yEiAKBWVycm9yGAIgASgLMhEua3ZycGNwYi5LZXlFcnJvchIgCgdjaGFuZ2VzGAMgAygLMg8ua3Zl"
    "eHRwYi5DaGFuZ2USIAoFbG9ja3MYBCADKAsyES5rdnJwY3BiLkxvY2tJbmZvEhAKCG5leHRfa2V5GAUgASgMEhQKDG5l"
    "eHRfdmVyc2lvbhgGIAEoBCJLCgZDaGFuZ2USCwoDa2V5GAEgASgMEhYKDmNvbW1pdF92ZXJzaW9uGAIgASgEEhIKBXZh"
    "bHVlGAMgASgMSACIAQFCCAoGX3ZhbHVlIqkBCgtMb2NrUmVxdWVzdBIhCgdjb250ZXh0GAEgASgLMhAua3ZycGNwYi5D"
    "b250ZXh0EgsKA2tleRgCIAEoDBIUCgxwcmltYXJ5X2xvY2sYAyABKAwSFQoNc3RhcnRfdmVyc2lvbhgEIAEoBBIQCghs"
    "b2NrX3R0bBgFIAEoBBIVCg1pc19maXJzdF9sb2NrGAYgASgIEhQKDHdhaXRfdGltZW91dBgHIAEoAyLCAQoMTG9ja1Jl"
    "c3BvbnNlEiQKDHJlZ2lvbl9lcnJvchgBIAEoCzIOLmVycm9ycGIuRXJyb3ISIAoFZXJyb3IYAiABKAsyES5rdnJwY3Bi"
    "LktleUVycm9yEg8KB2hlbGRfYnkYAyABKAQSIwoIZGVhZGxvY2sYBCADKAsyES5rdmV4dHBiLkxvY2tXYWl0EhIKBXZh"
    "bHVlGAUgASgMSACIAQESFgoOY29tbWl0X3ZlcnNpb24YBiABKARCCAoGX3ZhbHVlIlYKCExvY2tXYWl0Eg4KBndhaXRl"
    "chgBIAEoBBINCgVvd25lchgCIAEoBBILCgNrZXkYBCABKAwSCwoDdGFnGAUgASgMEhEKCXdhaXRlZF9tcxgGIAEoBCKs"
    "AQoNUmFuZ2VzUmVxdWVzdBIhCgdjb250ZXh0GAEgASgLMhAua3ZycGNwYi5Db250ZXh0Eh4KBnJhbmdlcxgCIAMoCzIO"
    "Lmt2cnBjcGIuUmFuZ2USFQoNc3RhcnRfdmVyc2lvbhgDIAEoBBIWCg5jb21taXRfdmVyc2lvbhgEIAEoBBIpCgtyZXNl"
    "cnZhdGlvbhgFIAEoCzIULmt2ZXh0cGIuUmVzZXJ2YXRpb24iOAoLUmVzZXJ2YXRpb24SCgoCaWQYASABKAQSDQoFc2lu"
    "Y2UYAiABKAQSDgoGdHRsX21zGAMgASgNImwKDlJhbmdlc1Jlc3BvbnNlEiQKDHJlZ2lvbl9lcnJvchgBIAEoCzIOLmVy"
    "cm9ycGIuRXJyb3ISIAoFZXJyb3IYAiABKAsyES5rdnJwY3BiLktleUVycm9yEhIKCnJlc3VtZV9rZXkYAyABKAwiugEK"
    "CUNhbGxCYXRjaBILCgNpZHMYASADKAQSDQoFY29kZXMYAiADKAUSDQoFc2l6ZXMYAyADKA0SDgoGYm9kaWVzGAQgASgM"
    "InIKBk1ldGhvZBIICgRQaW5nEAASCgoGUmF3R2V0EAESCgoGUmF3UHV0EAISDQoJUmF3RGVsZXRlEAMSCQoFS3ZHZXQQ"
    "BBIOCgpLdlByZXdyaXRlEAUSDAoIS3ZDb21taXQQBhIOCgpLdkJhdGNoR2V0EAdiBnByb3RvMwpJChNyYWZ0X3NlcnZl"
    "cnBiLnByb3RvEg1yYWZ0X3NlcnZlcnBiGg1lcmFmdHBiLnByb3RvGgxtZXRhcGIucHJvdG9iBnByb3RvMwpoCg50aW55"
    "a3ZwYi5wcm90bxIIdGlueWt2cGIaEWNvcHJvY2Vzc29yLnByb3RvGg1rdmV4dHBiLnByb3RvGg1rdnJwY3BiLnByb3Rv"
    "GhNyYWZ0X3NlcnZlcnBiLnByb3RvYgZwcm90bzM="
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


@_SCHEMA.message("schedulerpb.TsoResponse")
class TsoResponse(Message):
    header: ResponseHeader = DEFAULT
    count: int = DEFAULT
    timestamp: Timestamp = DEFAULT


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
    is_stopping: bool = DEFAULT


@_SCHEMA.message("schedulerpb.TimeInterval")
class TimeInterval(Message):
    start_timestamp: int = DEFAULT
    end_timestamp: int = DEFAULT


@_SCHEMA.message("schedulerpb.RecordPair")
class RecordPair(Message):
    key: str = DEFAULT
    value: int = DEFAULT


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


@_SCHEMA.message("errorpb.NotLeader")
class NotLeader(Message):
    region_id: int = DEFAULT
    leader: Peer = DEFAULT
    leader_address: str = DEFAULT


@_SCHEMA.message("errorpb.StoreNotMatch")
class StoreNotMatch(Message):
    request_store_id: int = DEFAULT
    actual_store_id: int = DEFAULT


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


@_SCHEMA.message("kvrpcpb.Context")
class Context(Message):
    region_id: int = DEFAULT
    region_epoch: RegionEpoch = DEFAULT
    peer: Peer = DEFAULT
    term: int = DEFAULT
    raw_mode: int = DEFAULT
    passed_locks: list[int] = DEFAULT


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


@_SCHEMA.message("kvrpcpb.BatchGetResponse")
class BatchGetResponse(Message):
    region_error: RegionError = DEFAULT
    pairs: list[KvPair] = DEFAULT


@_SCHEMA.message("kvrpcpb.ScanRequest")
class ScanRequest(Message):
    context: Context = DEFAULT
    start_key: bytes = DEFAULT
    limit: int = DEFAULT
    version: int = DEFAULT
    end_key: bytes = DEFAULT
    reverse: bool = DEFAULT


@_SCHEMA.message("kvrpcpb.ScanResponse")
class ScanResponse(Message):
    region_error: RegionError = DEFAULT
    pairs: list[KvPair] = DEFAULT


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


@_SCHEMA.message("kvextpb.LockResponse")
class LockResponse(Message):
    region_error: RegionError = DEFAULT
    error: KeyProblem = DEFAULT
    held_by: int = DEFAULT
    deadlock: list[LockWait] = DEFAULT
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
