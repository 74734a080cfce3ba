/* SPDX-License-Identifier: GPL-2.0-only */
/* For the callers that do not include vcs_quorum.h yet. */
#include "../../../include/vcs_quorum.h"

#define votes_are_quorum vcs_votes_are_quorum
